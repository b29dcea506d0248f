// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/progress_tracker.h - decides whether a transfer makes progress (I27).
 *
 * A transfer that starts over may need days to get as far as before, and that is progress. One
 * that keeps starting over without getting further is not, or it would never time out (I16).
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Initialise it with zeros. */
struct dc_progress_tracker {
    uint64_t last, highest;
    /* Since `highest` was reached: the deepest setback, and how much was done again. */
    uint64_t lost, repeated;
};

/*
 * Records how much of the transfer is done, in any unit. Returns true if that is progress since
 * the previous call.
 */
bool dc_track_progress(struct dc_progress_tracker *t, uint64_t done);
