// SPDX-License-Identifier: Apache-2.0
/* sim/exports_fixture.h - helpers and invariants for the scenarios of exports. */
#pragma once
#include <string.h>

#include "sim/neighbours/bucket.h"
#include "sim/neighbours/neighbours.h"

#define WORKLOAD "WorkloadSnapshot"
#define BUCKET   "https://s3.example.org/backups"

/* Populates the PVCs that reference a Clone of a snapshot, in place of the PVC controller. */
extern const struct sim_neighbour copier;

/* These allow Decant to create PVCs and VolumeExports, and create the destination's Secret. */
void grant_role(const char *ns);
void give_login(const char *ns);
void prepare_backups(const char *ns); /* Does both. */

/* `more` has further members of the spec, or is "". */
const json_t *create_export(const char *ns, const char *name, const char *kind,
                            const char *source, const char *more);
/* Returns a destination in BUCKET, for `more`. */
const char *to_bucket(const char *key);
/* Creates a snapshot, and an export with the same name that stores it at this key. */
const json_t *back_up(const char *ns, const char *snapshot, const char *key);
void delete_and_await(const json_t *object);
const json_t *get_ready(const json_t *export);
bool export_is(const json_t *export, const char *phase, const char *reason);
bool export_says(const json_t *export, const char *text);

/*
 * Describes a finished WorkloadSnapshot. Volume V of snapshot S in namespace N contains
 * "N-S-V".
 */
struct snapshot {
    const char *ns, *name;
    const json_t *schedule; /* The schedule that took it, or NULL. */
    const char *labels;     /* If NULL, the schedule's labels. */
    const char *lineage;    /* The lineage of each volume, or NULL as in earlier releases. */
    bool is_lossy;          /* Its storage loses the metadata of files. */
    bool lacks_logs;   /* It contains only the volume "data", and reports "logs" as missing. */
    bool dropped_logs; /* The workload does not have the volume "logs" any more. */
};
const json_t *take_snapshot(struct snapshot s);
const char *content_of(const char *ns, const char *snapshot, const char *volume);
const json_t *create_schedule(const char *ns, const char *name, const char *cron);
/* Takes the schedule's due snapshot, and returns its name. Keeps only the last earlier one. */
const char *take_scheduled(const json_t *schedule, struct snapshot s);

/* Return whether the export lists this backup, and how many it lists. */
bool has_backup(const json_t *export, const char *name);
size_t count_backups(const json_t *export);
/* Waits until the export announces a deletion, and confirms it. */
void confirm_deletion(const json_t *export);

/* Checks I13 to I16. Use it as the scenario's check(). */
void check_exports(const struct sim_change *change);
/* Checks I16 for a schedule with this period. Call it whenever time has passed. */
void check_health(const json_t *export, uint64_t period_ms);

/* exports_healing.c */
void reports_an_unreachable_agent(void);
void pushes_from_another_node(void);
void stays_stuck_until_progress(void);
void warns_of_a_slow_attach(void);
void reports_a_long_listing(void);

/* exports_encrypted.c: two keys, helpers for the Secret "key", and the scenarios */
extern const char first_key[], second_key[];
void give_key(const char *key);
const char *to_encrypted(const char *path, const char *more);
void encrypts_a_workload(void);
void released_agents_never_encrypt(void);

/* exports_locks.c */
void locks_a_backup(void);
void released_agents_lock_nothing(void);
void retention_waits_for_locks(void);
void kept_backups_stay_locked(void);
void a_lock_that_fails_stops_no_other(void);

/* exports_schedules.c. The last scenario needs prune_status() as its serve(). */
void follows_a_schedule(void);
void follows_a_schedule_for_weeks(void);
void gives_up_a_push(void);
void two_schedules_compete(void);
void adopts_earlier_backups(void);
void reports_a_schedules_backups_in_metrics(void);
void ignores_objects_with_forged_names_and_labels(void);
void continues_a_schedule_of_an_earlier_release(void);
void waits_for_its_crd(void);
bool prune_status(const struct sim_request *request, struct sim_reply *ret);

/* exports_copies.c */
void leaves_an_available_volume(void);
void refuses_an_unpopulated_copy(void);
