// SPDX-License-Identifier: Apache-2.0
/* runtime/progress_tracker.c - decides whether a transfer makes progress. */
#include "runtime/progress_tracker.h"

#include "base/num.h"

/* Repeating lost work counts as progress this many times. */
#define REPETITIONS_MAX 3

bool dc_track_progress(struct dc_progress_tracker *t, uint64_t done)
{
    if (done > t->highest) {
        *t = (struct dc_progress_tracker){.last = done, .highest = done};
        return true;
    }
    const uint64_t gained = done - DC_MIN(done, t->last);

    t->last = done;
    t->lost = DC_MAX(t->lost, t->highest - done);
    t->repeated += gained;
    return gained > 0 && t->repeated <= REPETITIONS_MAX * t->lost;
}
