// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule_plan.h - pure functions that decide when a schedule creates and deletes
 * snapshots.
 *
 * 1. When a snapshot is due or requested, record its time and name in the schedule's status.
 * 2. Create the snapshot.
 * 3. Record the schedule's UID and a sequence number in the snapshot's status.
 * 4. Remove the name from the schedule's status.
 *
 * The name is recorded first so that, after a crash at any point, the controller can verify
 * that the snapshot belongs to the schedule.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "runtime/planned_condition.h"
#include "runtime/schedule/schedule.h"
#include "snapshots/initial_status.h"
#include "snapshots/retention.h"

/* The state of the snapshot in status.startingSnapshot. */
enum dc_ws_starting {
    DC_WS_STARTING_NONE, /* There is none, it is already a member, or it is not ours. */
    DC_WS_STARTING_ABSENT,
    DC_WS_STARTING_UNMARKED,
};

/* The observed state of a schedule. Times are Unix seconds. */
struct dc_ws_scheduled {
    int64_t now_s, created_s;
    int64_t last_s; /* When the last snapshot was due, or else when the schedule was created. */
    int64_t deadline_s; /* How long a snapshot may take. */
    struct dc_schedule schedule;
    const char *problem;  /* Why the schedule is invalid, or "". */
    const char *obstacle; /* Why the first snapshot would fail, or NULL. */
    const char *warning;  /* Why it would lack a PVC, or NULL. */
    bool suspended;
    bool is_empty; /* The source is a namespace that has never had anything to back up. */
    const struct dc_ws_member *taken;
    size_t n_taken;
    struct dc_retention keep;
    bool requested;      /* spec.backupRequest has no snapshot yet. */
    bool starts_request; /* The starting snapshot is for spec.backupRequest. */
    enum dc_ws_starting starting;
    const char *refusal; /* The API server's error for the last request, or "". */
    /* A snapshot whose deletion was rejected (or NULL), and the error. */
    const char *undeleted, *why_undeleted;
};

enum dc_ws_schedule_action {
    DC_WS_SCHEDULE_NO_ACTION,
    DC_WS_SCHEDULE_TAKE,   /* Record the next snapshot's time and name in the status. */
    DC_WS_SCHEDULE_SKIP,   /* Record that the run had nothing to back up. */
    DC_WS_SCHEDULE_CREATE, /* Create the recorded snapshot. */
    DC_WS_SCHEDULE_MARK,   /* Set the snapshot's status.schedule. */
    DC_WS_SCHEDULE_REMOVE,
};

struct dc_ws_schedule_plan {
    enum dc_ws_schedule_action action;
    int64_t due_s; /* The nominal time of the run that is taken or skipped. */
    bool is_due;   /* False if the snapshot is taken only on request. */
    const struct dc_ws_member *victim; /* The snapshot to delete, for DC_WS_SCHEDULE_REMOVE. */
    int64_t wake_s;    /* When to reconcile again, or DC_SCHEDULE_NEVER to wait for an event. */
    bool is_starting;  /* Keep status.startingSnapshot. */
    int64_t success_s; /* The time of the latest complete snapshot, or 0. */
    int64_t overdue_s; /* When the next complete snapshot becomes overdue. */
    struct dc_planned_condition condition; /* The Scheduled condition. */
};

/* Decides the schedule's next action and status. *ret borrows from `o`. */
void dc_ws_plan_schedule(const struct dc_ws_scheduled *o, struct dc_ws_schedule_plan *ret);
