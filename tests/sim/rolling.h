// SPDX-License-Identifier: Apache-2.0
/* sim/rolling.h - the replicated database of test_rolling.c, and the operations on it. */
#pragma once
#include "sim/neighbours/neighbours.h"
#include "sim/stops.h"

#define NS       "app"
#define REPLICAS 3
#define WHOLE    "{kind: StatefulSet, name: db}"
#define PARALLEL "podManagementPolicy: Parallel"

enum operation {
    MOVE = 1,
    /* Rolling snapshots: of local-path volumes by copies, and by VolumeSnapshots. */
    COPY = 2,
    SNAPSHOT = 4,
    /* A snapshot for which all replicas stop at once. */
    TOGETHER = 8,
};

struct replica {
    /* The latest write, and what a restore has put in its place for the next pod. */
    const char *last_write, *restored;
    /* The content when the replica last stopped. */
    const char *at_stop;
};

extern struct rolling_world {
    enum operation operation;
    const json_t *object; /* The latest operation. */
    struct replica replicas[REPLICAS];
    /* The ordinals of the pods that the controller has stopped, such as "210". */
    const char *stops;
    /* The controller must leave this many pods Ready. */
    int min_ready;
    bool has_operator;
    /* Works like a scenario's serve(). */
    bool (*serve)(const struct sim_request *request, struct sim_reply *ret);
} world;

/* --- rolling_database.c --- */

/* Runs the pods db-N in place of a StatefulSet, and rebuilds a replica whose pod is denied. */
extern const struct sim_neighbour rolling_operator;

void prepare_cluster(enum operation operation);
/* The scenario's check(). */
void follow_replicas(const struct sim_change *change);

const char *format_claim_spec(void);
/* The label "version" is '1'. `spec` has further fields of the pod's spec. */
const char *format_template(const char *spec);
void create_set(const char *spec);
void create_operated_pods(void);
void create_budget(const char *limit);
const json_t *get_set(void);
const json_t *get_pod(int ordinal);
const json_t *get_claim(int ordinal);
int count_ready(void);
void await_replicas(void);

/* Starts the scenario's operation on a workload, or on PVCs, and allows faults. */
void start(const char *reference);
void start_restore(const char *reference, const char *spec);
bool reports(const char *text);
void await_phase(const char *phase);
/* These also check world.stops, and that the operation has left nothing behind. */
void expect_success(const char *stops);
void expect_failure(const char *text, const char *stops);
/* Undoes the latest restore or move, and expects the listed replicas to get their old data. */
void undo(const char *ordinals);

/* --- rolling_checks.c --- */

struct story {
    const char *name; /* NULL ends a table. */
    void (*run)(void);
    unsigned operations;
    /* The scenario's max_runs, or 1 for the calm run only, unless SIM_SEEDS is set. */
    unsigned runs;
};
// clang-format off
#define STORY(function, operations, runs) {#function, function, operations, runs}
// clang-format on

extern const struct story check_stories[];
