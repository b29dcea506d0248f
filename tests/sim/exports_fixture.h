// SPDX-License-Identifier: Apache-2.0
/* sim/exports_fixture.h - what the scenarios of exports share: exports, the snapshots that they are of, and the invariants. */
#pragma once
#include <string.h>

#include "sim/neighbours/bucket.h"
#include "sim/neighbours/neighbours.h"

#define WORKLOAD "WorkloadSnapshot"
#define BUCKET   "https://s3.example.org/backups"

/* Fills the claims that name a Clone of a snapshot, as the controller of claims does. */
extern const struct sim_neighbour copier;

/* Let Decant create claims and VolumeExports there; and the Secret that destinations name. */
void grant_role(const char *ns);
void give_login(const char *ns);
void prepare_backups(const char *ns); /* both */

/* more: further members of its spec, or "". */
const json_t *create_export(const char *ns, const char *name, const char *kind,
                            const char *source, const char *more);
/* For more: a destination below BUCKET. */
const char *to_bucket(const char *key);
/* A snapshot, and an export of the same name that stores it there. */
const json_t *back_up(const char *ns, const char *snapshot, const char *key);
void delete_and_await(const json_t *object);
const json_t *get_ready(const json_t *export);
bool export_is(const json_t *export, const char *phase, const char *reason);
bool export_says(const json_t *export, const char *text);

/* A WorkloadSnapshot as the controller of snapshots leaves it. Volume V of snapshot S in namespace N holds "N-S-V". */
struct snapshot {
    const char *ns, *name;
    const json_t *schedule; /* that has taken it; NULL: none */
    const char *labels;     /* NULL: those of the schedule   */
    const char *lineage;    /* of each volume; NULL: none, as in earlier releases */
    bool is_lossy;          /* Its storage loses the metadata of files. */
    bool lacks_logs;        /* it has the volume data alone, and says that logs is missing */
    bool dropped_logs;      /* the workload does not have logs any more */
};
const json_t *take_snapshot(struct snapshot s);
const char *content_of(const char *ns, const char *snapshot, const char *volume);
const json_t *create_schedule(const char *ns, const char *name, const char *cron);
/* The one that is due now; of the others it keeps the last. Answers its name. */
const char *take_scheduled(const json_t *schedule, struct snapshot s);

/* Whether the export lists that backup, and how many. */
bool has_backup(const json_t *export, const char *name);
size_t count_backups(const json_t *export);

/* I13 to I16; for the scenario's check. */
void check_exports(const struct sim_change *change);
/* I16 of a schedule that is due every period_ms, whenever time has passed. */
void check_health(const json_t *export, uint64_t period_ms);

/* Of exports_healing.c. */
void reports_an_unreachable_agent(void);
void pushes_from_another_node(void);
void stays_stuck_until_progress(void);
void warns_of_a_slow_attach(void);

/* Of exports_encrypted.c: two identities, the Secret "key" with a text, a destination that names it, and the scenarios. */
extern const char first_key[], second_key[];
void give_key(const char *key);
const char *to_encrypted(const char *path, const char *more);
void encrypts_a_workload(void);
void released_agents_never_encrypt(void);

/* The scenarios of exports_locks.c. */
void locks_a_backup(void);
void released_agents_lock_nothing(void);
void retention_waits_for_locks(void);
void kept_backups_stay_locked(void);
void a_lock_that_fails_stops_no_other(void);

/* The scenarios of exports_schedules.c; the last one is served by prune_status(). */
void follows_a_schedule(void);
void follows_a_schedule_for_weeks(void);
void gives_up_a_push(void);
void two_schedules_compete(void);
void adopts_earlier_backups(void);
void reports_metrics(void);
void ignores_objects_with_forged_names_and_labels(void);
void continues_a_schedule_of_an_earlier_release(void);
void waits_for_its_crd(void);
bool prune_status(const struct sim_request *request, struct sim_reply *ret);

/* exports_copies.c */
void leaves_an_available_volume(void);
void refuses_an_unpopulated_copy(void);
