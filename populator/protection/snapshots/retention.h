// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/retention.h - which snapshots of a schedule may be deleted. Pure functions.
 *
 * snapshotsToKeep counts whole snapshots. One that lacks a claim stays as long as it is among that many latest ones, and
 * pushes out no whole one. Whatever its age, the last copy of a claim stays, and so does a snapshot that is being read.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/json.h"

/* One that was taken on schedule. Arrays of them have the oldest first, and none that is being deleted. */
struct dc_ws_taken {
    const char *name, *uid;
    bool ended, succeeded;
    bool ready;            /* it can be restored                           */
    bool whole;            /* ... and has all claims                       */
    bool in_use;           /* a restore or an export reads it              */
    const char *missing;   /* a claim that it has left out; NULL: none     */
    const json_t *volumes; /* status.volumes                               */
    int64_t time_s;        /* when its volumes were taken; 0: not all are  */
    int64_t deadline_s;    /* until when they had to be                    */
};

/* A claim that no later snapshot has; NULL: there is none. Borrowed. */
const char *dc_ws_find_last_copy(const struct dc_ws_taken *taken, size_t n, size_t i);
/* Whether neither snapshotsToKeep nor ttlSeconds may delete taken[i]. */
bool dc_ws_must_stay(const struct dc_ws_taken *taken, size_t n, size_t i);

/*
 * One to delete; NULL: none. keep 0: all that have succeeded. The latest failure stays until a later one succeeds.
 * *ret_spared: one that is beyond keep, and stays as the last copy of a claim; NULL: none was met.
 */
const struct dc_ws_taken *dc_ws_find_victim(const struct dc_ws_taken *taken, size_t n,
                                            size_t keep, const struct dc_ws_taken **ret_spared);
