// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule_plan.h - what happens next to a WorkloadSnapshot with a schedule, which takes others. Pure functions.
 *
 *     it is time, or one is requested -> the status has that time, and the name of the snapshot -> create it -> its status has the UID of the
 *         schedule and a number -> the status of the schedule has no name any more
 *     retention names a snapshot -> delete it
 *
 * The name is written first so that the next controller can prove a snapshot to be the schedule's, whenever this one dies.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "runtime/schedule/schedule.h"
#include "snapshots/begin.h"

/* --- Retention --- */

/*
 * base/time/retention.h chooses among those that have succeeded. Whatever its age, the last
 * copy of a claim stays, and so does a snapshot that is held or being read.
 */

/* One that was taken on schedule. Arrays of them have the oldest first, and none that is being deleted. */
struct dc_ws_taken {
    const json_t *object;
    const char *name;
    bool ended, succeeded;
    bool ready;            /* it can be restored                           */
    bool whole;            /* ... and has all claims                       */
    bool in_use;           /* a restore, an export or a clone reads it     */
    bool was_tried;        /* its delete was refused, or that of a later one: others go first */
    bool held;             /* spec.hold */
    const char *missing;   /* a claim that it has left out; NULL: none     */
    const json_t *volumes; /* status.volumes                               */
    int64_t time_s;        /* when its volumes were taken; 0: not all are  */
    int64_t deadline_s;    /* until when they had to be                    */
};

/* A PVC whose data no later snapshot continues; NULL: there is none. Borrowed. */
const char *dc_ws_find_last_copy(const struct dc_ws_taken *taken, size_t n, size_t i);
/* Whether neither retention nor ttlSeconds may delete taken[i]. */
bool dc_ws_must_stay(const struct dc_ws_taken *taken, size_t n, size_t i);

/*
 * One to delete; NULL: none. The latest failure stays until a later one succeeds.
 * *ret_spared: one that is beyond the rules, and stays as the last copy of a claim; NULL: none was met.
 */
const struct dc_ws_taken *dc_ws_find_victim(const struct dc_ws_taken *taken, size_t n,
                                            const struct dc_retention *keep,
                                            const struct dc_ws_taken **ret_spared);

/* --- The plan --- */

/* The snapshot that status.startingSnapshot names. */
enum dc_ws_starting {
    DC_WS_STARTING_NONE, /* or it is a member already, or is somebody else's */
    DC_WS_STARTING_ABSENT,
    DC_WS_STARTING_UNMARKED,
};

/* Times are seconds since 1970. */
struct dc_ws_scheduled {
    int64_t now_s, created_s;
    int64_t last_s;     /* when the last one was due, or the schedule was created */
    int64_t deadline_s; /* spec.deadlineSeconds */
    struct dc_schedule schedule;
    const char *problem;  /* with the schedule; "": none */
    const char *obstacle; /* to its first snapshot; NULL: none is known */
    bool suspended;
    const struct dc_ws_taken *taken;
    size_t n_taken;
    struct dc_retention keep;
    bool requested;      /* spec.backupRequest has no snapshot yet */
    bool starts_request; /* the one that is starting is for it */
    enum dc_ws_starting starting;
    const char *refusal; /* what the API server said to the last request; "": it was done */
    const char *undeleted, *why_undeleted; /* one whose delete it has refused; NULL: none */
};

enum dc_ws_schedule_action {
    DC_WS_SCHEDULE_REST,
    DC_WS_SCHEDULE_TAKE,   /* write time and name into the status */
    DC_WS_SCHEDULE_CREATE, /* the snapshot of that name           */
    DC_WS_SCHEDULE_MARK,   /* write into its status whose it is   */
    DC_WS_SCHEDULE_REMOVE,
};

struct dc_ws_schedule_plan {
    enum dc_ws_schedule_action action;
    int64_t due_s;                    /* TAKE                              */
    bool is_due;                      /* TAKE; false: it is only requested */
    const struct dc_ws_taken *victim; /* REMOVE                            */
    int64_t wake_s;                   /* REST; DC_SCHEDULE_NEVER: something comes */
    bool is_starting;                 /* status.startingSnapshot stays     */
    int64_t success_s;                /* of the latest whole snapshot; 0: there is none */
    int64_t overdue_s;                /* from when on there should be a later one       */
    bool is_good;
    const char *reason; /* of the condition Scheduled */
    char message[DC_WS_TEXT_SIZE];
};

/* *ret borrows from o. */
void dc_ws_plan_schedule(const struct dc_ws_scheduled *o, struct dc_ws_schedule_plan *ret);
