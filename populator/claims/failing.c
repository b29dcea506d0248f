// SPDX-License-Identifier: Apache-2.0
/* claims/failing.c - follows the reports about a PVC to see whether it keeps failing. */
#include "claims/failing.h"

#include <string.h>

#include "base/num.h"

static bool has_reason(const struct dc_report *report, const char *const *reasons)
{
    while (*reasons && strcmp(*reasons, report->reason) != 0)
        reasons++;
    return *reasons != NULL;
}

static bool waits_for_user(const struct dc_report *report)
{
    static const char *const reasons[] = {"CloneNotGranted",      "CloneSourceInUse",
                                          "CloneSourceNotBound",  "CloneSourceNotFound",
                                          "NoStorageClass",       "NoUsableBackup",
                                          "SecretNotFound",       "SourceObjectNotFound",
                                          "StorageClassNotFound", "UploadRejected",
                                          "WaitForFirstConsumer", "WaitingForQuota",
                                          "WaitingForUpload",     NULL};

    return report->phase == DC_PHASE_Failed || has_reason(report, reasons);
}

void dc_failing_update(struct dc_failing *f, const struct dc_report *report,
                       const struct dc_fill_findings *fill, int64_t wall_ms)
{
    static const char *const attempts[] = {"Filling", "Probing", "WorkerStarting", NULL};
    const uint64_t progress =
        fill->pulled_bytes + fill->durable_bytes + fill->verified_bytes + fill->written_files;

    if (report->phase == DC_PHASE_Succeeded || waits_for_user(report)) {
        *f = (struct dc_failing){0};
        return;
    }
    /* Each attempt starts with its counters at zero, and may go through earlier phases again. */
    if (report->phase > f->furthest || (progress > 0 && progress != f->progress))
        *f = (struct dc_failing){.furthest = DC_MAX(f->furthest, report->phase),
                                 .progress = progress};
    f->is_current =
        report->event == DC_EVENT_WARNING || (f->is_current && has_reason(report, attempts));
    if (f->is_current && f->since_ms == 0)
        f->since_ms = wall_ms;
}
