// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/failure_tracking.h - detects PVCs that keep failing, as opposed to progressing
 * or waiting for a user.
 *
 * Decant retries without limit, so the phase does not show the difference.
 */
#pragma once
#include "observe/entry.h"
#include "runtime/progress_state.h"
#include "runtime/progress_tracker.h"

/* The failure state of one PVC. Initialise it with zeros. */
struct dc_failing {
    int64_t since_ms; /* Wall time of the first failure after the last progress, or 0. */
    bool is_current;  /* The latest report is a failure, or the attempt that follows one. */
    enum dc_phase furthest;
    bool waits_for_user;
    uint64_t progress, most_stored;
    struct dc_progress_tracker tracker;
    int64_t progress_ms; /* Wall time of the last progress that this process saw, or 0. */
};

void dc_failing_update(struct dc_failing *f, const struct dc_report *report,
                       const struct dc_fill_findings *fill, int64_t wall_ms);
