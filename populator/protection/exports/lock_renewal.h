// SPDX-License-Identifier: Apache-2.0
/*
 * exports/lock_renewal.h - the backups that a schedule keeps stay locked.
 *
 * Time is cut into quarters of objectLock.duration. In each, all that stay are locked at least to the end of the next one:
 *
 *     an agent extends the locks in one folder -> its entry in status.snapshots gets that lockedUntil -> the next folder
 *
 * So a backup always has a quarter left, and one that becomes outdated waits for half the duration at most. One that is
 * needed by another goes first, so that lockedUntil holds of all that a recovery reads.
 */
#pragma once
#include "exports/bucket.h"
#include "runtime/schedule/scheduled_snapshot.h"

struct dc_ex_locked_backup {
    char name[DC_SCHEDULED_NAME_SIZE];
    int64_t until_s;
};

struct dc_ex_renewal {
    struct dc_ex_locked_backup due;   /* "": none is */
    struct dc_ex_locked_backup asked; /* last; if that has failed, the others go first */
    struct dc_ex_locked_backup done;  /* last; the status may not have it yet */
    struct dc_ex_failure failure;
    char problem[1000]; /* for people, until none is due; "": there is none */
};

/* In this order. False: the step was another's. */
bool dc_ex_renewal_note_answer(struct dc_view *v, const json_t *export, struct dc_ex_renewal *r,
                               struct dc_ex_bucket *bucket);
/* Brings lockedUntil up to date in list, the next status.snapshots. False: out of memory. */
bool dc_ex_renewal_advance(const struct dc_view *v, const json_t *export,
                           struct dc_ex_renewal *r, json_t *list);
/* Ask for the next step, unless the outcome has one: storing and deleting go first. */
void dc_ex_renewal_act(struct dc_view *v, const json_t *export, struct dc_ex_renewal *r,
                       struct dc_ex_bucket *bucket, struct dc_outcome *out);
