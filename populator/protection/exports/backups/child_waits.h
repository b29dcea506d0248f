// SPDX-License-Identifier: Apache-2.0
/* exports/backups/child_waits.h - follows what a schedule's current backup is waiting for. */
#pragma once
#include "exports/controller.h"

/* State kept between reconciles. Initially zeroed. */
struct dc_ex_child_waits {
    int64_t excused_s;    /* When the child was last seen in an excused state, or 0. */
    const char *reported; /* The static reason of the last event, or NULL. */
};

/*
 * Returns the seconds since the last call that do not count as time without progress. Those are
 * spent in a queue that moves.
 *
 * They are not progress either, so a backup that always fails afterwards is still abandoned.
 */
int64_t dc_ex_take_excused_time(struct dc_ex_child_waits *w, const json_t *child,
                                int64_t now_s);

/* Repeats the event of a child that has begun to wait, because few users know of the child. */
void dc_ex_report_child_wait(struct dc_ex_child_waits *w, const json_t *child,
                             struct dc_outcome *out);
