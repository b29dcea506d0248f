// SPDX-License-Identifier: Apache-2.0
/* sim/stop_workloads.h - the workloads that test_stops.c stops, and their pods. */
#pragma once
#include "sim/sim.h"

#define NS        "app"
#define CLAIM     "data-db-0"
#define FINALIZER "example.org/hold"
#define BYSTANDER "db-1" /* A replica whose PVC is in no operation. */

struct workload {
    const char *name;
    void (*create)(void);
    /* The spec.source of a snapshot, and the fields that select the same PVCs in a restore. */
    const char *source, *target;
    int kind;      /* The kind of the workload "db". */
    unsigned pods; /* How many have to stop. */
    bool has_cron_job;
};

#define WORKLOADS 6
extern const struct workload workloads[WORKLOADS];

const char *format_pod_spec(const char *claim);
void create_claim(const char *name);
void create_deployment(const char *name, const char *claim);
/* Returns the spec, labels and annotations of each workload and ReplicaSet. */
const json_t *describe_workloads(void);

/* The pod of a Job that uses CLAIM. start_job() returns NULL if it is denied. */
const json_t *make_job_pod(const char *name);
const json_t *start_job(const char *name);

/* These concern the pods of the workloads, except for BYSTANDER. */
bool is_running_replica(const json_t *pod);
unsigned count_running(void);
unsigned count_replicas(void);
/* Adds FINALIZER to the running pods, or removes it from all. */
void hold_replicas(bool hold);
