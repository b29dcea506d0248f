// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/failure_tracking.c - follows the reports about a PVC to see whether it keeps
 * failing.
 */
#include "claims/status/failure_tracking.h"

#include "base/num.h"
#include "base/text/text_list.h"

static bool waits_for_user(const struct dc_report *report)
{
    return report->phase == DC_PHASE_Failed || dc_claim_reason_needs_user(report->reason);
}

void dc_failing_update(struct dc_failing *f, const struct dc_report *report,
                       const struct dc_fill_findings *fill, int64_t wall_ms)
{
    static const char *const attempts[] = {"Filling", "Probing", "ReaderStarting",
                                           "WorkerStarting"};
    const uint64_t stored = fill->durable_bytes + fill->verified_bytes + fill->written_files;
    const uint64_t progress = stored + fill->pulled_bytes + fill->listed_files;

    if (report->phase == DC_PHASE_Succeeded || waits_for_user(report)) {
        *f = (struct dc_failing){.waits_for_user = waits_for_user(report)};
        return;
    }
    f->waits_for_user = false;
    /* The first amount may be old, because the controller may have restarted. */
    const bool has_baseline = f->tracker.highest > 0;

    if (dc_track_progress(&f->tracker, progress) && has_baseline)
        f->progress_ms = wall_ms;
    /*
     * Repeating the work of an earlier attempt is not a failure, but only new progress resets
     * the timer.
     */
    if (report->phase > f->furthest || stored > f->most_stored)
        f->since_ms = 0;
    if (report->phase > f->furthest || progress > f->progress)
        f->is_current = false;
    f->furthest = DC_MAX(f->furthest, report->phase);
    f->most_stored = DC_MAX(f->most_stored, stored);
    f->progress = progress;
    f->is_current =
        report->event == DC_EVENT_WARNING ||
        (f->is_current && dc_strings_contain(attempts, DC_LEN(attempts), report->reason));
    if (f->is_current && f->since_ms == 0)
        f->since_ms = wall_ms;
}
