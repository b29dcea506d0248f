// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drill.h - drills prove the backups of a schedule. The reconciler of schedule.c runs them, so that one status decides
 * what is read and what is deleted.
 *
 *     it is time -> the status names the latest backup -> its manifests are read from the bucket
 *         -> one volume after the other is restored, and removed -> its entry has the verdict -> the same of older backups
 *
 * A backup that gets no verdict in time, or fails for a reason that is not in it, ends the drill, which is repeated later.
 */
#pragma once
#include "exports/bucket.h"
#include "exports/drill_volume.h"
#include "runtime/schedule/schedule.h"

/* What is known of the backup that status.drill is at. */
struct dc_ex_drill_memory {
    int64_t id;
    char backup[254];
    json_t *volumes; /* of its manifests, each with the "spec" of its Import; NULL: not read */
    char obstacle[DC_EX_DRILL_TEXT]; /* why they cannot be; "": nothing */
    bool is_damage;
    struct dc_ex_failure failure;
};
void dc_ex_drill_memory_done(struct dc_ex_drill_memory *m);

/* One reconcile. The caller sets the first group. */
struct dc_ex_drill {
    struct dc_view *view;
    const json_t *export;
    struct dc_ex_drill_memory *memory;
    struct dc_ex_bucket *bucket;
    const char *mark;    /* the name of the mark of the url */
    json_t *list;        /* the next status.snapshots, which gets the verdicts */
    const json_t *child; /* backups.h */

    json_t *status; /* the next status.drill; NULL: there are no drills */
    int64_t restored_s, due_s;
    struct dc_schedule cron;
    struct dc_err invalid;            /* why the schedule is */
    char name[DC_EX_DRILL_NAME_SIZE]; /* of the Import and the claim; "": none are wanted */
    struct dc_ex_drill_volume volume;
    struct dc_ex_drill_leftovers leftovers;
    bool incomplete; /* out of memory */
};
void dc_ex_drill_done(struct dc_ex_drill *d);

/* In this order. False: the step was not one of a drill. */
bool dc_ex_drill_note_answer(struct dc_view *v, const json_t *export,
                             struct dc_ex_drill_memory *m, struct dc_ex_bucket *bucket);
/* Go on as far as what is observed allows; with events. */
void dc_ex_drill_advance(struct dc_ex_drill *d, struct dc_outcome *out);
/* Add to out->status. */
void dc_ex_drill_report(const struct dc_ex_drill *d, struct dc_outcome *out);
/* Ask for the next step, unless the outcome has one. */
void dc_ex_drill_act(struct dc_ex_drill *d, struct dc_outcome *out);
