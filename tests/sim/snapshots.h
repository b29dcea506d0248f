// SPDX-License-Identifier: Apache-2.0
/*
 * sim/snapshots.h - helpers for the scenarios of WorkloadSnapshots, which all use the namespace
 * NS.
 */
#pragma once
#include "sim/neighbours/neighbours.h"

#define NS             "app"
#define THAW_FINALIZER "protection.decant.dev/thaw"
#define SCHEDULE_LABEL "protection.decant.dev/schedule"

/* --- snapshot_invariants.c --- */

/* Set by a scenario; reset by the neighbour snapshot_trouble. */
extern struct snapshot_world {
    /* A user has removed the finalizer, so no status records the freeze. */
    bool finalizer_forced;
    bool tampered; /* A user deletes VolumeSnapshots, which the controller may notice late. */
    /* Optional. Rejects requests like a quota or a webhook. */
    bool (*refuses)(const struct sim_request *request);
} snapshot_world;
extern const struct sim_neighbour snapshot_trouble;

void check_snapshots(const struct sim_change *change);

const json_t *take_snapshot(const char *name, const char *source, const char *more_spec);
/* These read the latest version. */
bool is_in_phase(const json_t *snapshot, const char *phase);
bool has_reason(const json_t *snapshot, const char *reason);
bool has_message(const json_t *snapshot, const char *part);
bool has_indication(const json_t *snapshot, const char *indication);
/* Returns NULL if it does not exist. */
const json_t *find_volume_snapshot(const json_t *snapshot, size_t volume);
/* Without the class, volumes are taken one after the other. */
void remove_group_class(void);

/* --- Scenarios of snapshot_schedules.c --- */

void schedule_keeps_the_two_latest_snapshots(void);
void schedule_keeps_a_lost_volume(void);
void schedule_waits_for_a_clone(void);
void schedule_is_checked_at_once(void);
void new_schedule_refuses_a_loss(void);
void existing_schedule_keeps_its_good_snapshot(void);
void schedule_skips_a_pending_pvc(void);
void schedule_survives_weeks_of_failures(void);
void schedule_deletes_groups(void);
void schedule_recognises_its_own_snapshots(void);
void schedule_keeps_last_copies(void);
void schedule_keeps_snapshots_that_are_being_read(void);
void schedule_outlasts_hung_storage(void);
void schedule_deletes_a_snapshot_to_fit_a_quota(void);
void schedule_continues_when_a_deletion_is_denied(void);
void schedule_meets_the_drivers_limit(void);
void schedule_evicts_one_at_a_time(void);
void schedule_respects_a_declared_limit(void);
void schedule_for_a_nonexistent_date_is_reported(void);
void edited_schedule_reports_on_its_new_times(void);
void snapshots_expire_after_their_ttl(void);
