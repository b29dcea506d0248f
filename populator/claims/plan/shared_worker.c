// SPDX-License-Identifier: Apache-2.0
/* plan/shared_worker.c - decides when a shared worker pod is created, kept or deleted. */
#include "plan/shared_worker.h"

#include <string.h>

#include "base/num.h"
#include "plan/steps.h"

/*
 * How long to wait for the next PVC, and for all of them. Most provisioners create only a few
 * volumes per second.
 */
#define PAUSE_MS  1000u
#define GATHER_MS 4000u
/* A fill that lags this far behind the others gets its own pod. */
#define LATE_MS 4000u
/*
 * The longest that a finished PVC waits for the others, even if they keep finishing one by one.
 */
#define KEEP_MS 20000u
/*
 * A fill without progress for this long may be queued behind slow sources, and gets its own
 * pod.
 */
#define TURN_MS 10000u
/* Mount errors are often temporary, and kubelet retries after 0.5, 1 and 2 seconds. */
#define MOUNT_MS 5000u
/*
 * The start timeout if no error is reported. Clouds attach a volume in 5 to 20 seconds, and the
 * node may have to pull the image.
 */
#define START_MS 60000u

static uint64_t left_ms(uint64_t now_ms, uint64_t since_ms, uint64_t wait_ms)
{
    uint64_t end_ms = since_ms + wait_ms;

    return end_ms > now_ms ? end_ms - now_ms : 0;
}

uint64_t dc_shared_worker_gather_ms(const struct dc_worker_candidates *crowd)
{
    if (crowd->n >= DC_SHARED_WORKER_MAX)
        return 0;
    uint64_t wait_ms = DC_MIN(left_ms(crowd->now_ms, crowd->last_ms, PAUSE_MS),
                              left_ms(crowd->now_ms, crowd->first_ms, GATHER_MS));
    return DC_MIN(wait_ms, crowd->more_ms);
}

uint64_t dc_shared_worker_keep_ms(const struct dc_worker_users *users)
{
    if (users->busy == 0 || !users->runs)
        return 0;
    return DC_MIN(left_ms(users->now_ms, users->last_ms, LATE_MS),
                  left_ms(users->now_ms, users->done_ms, KEEP_MS));
}

uint64_t dc_shared_worker_progress_timeout_ms(uint64_t now_ms, uint64_t since_ms)
{
    return left_ms(now_ms, since_ms, TURN_MS);
}

uint64_t dc_shared_worker_start_ms(uint64_t now_ms, uint64_t since_ms, const char *reason)
{
    /*
     * One of the volumes may be unreachable, or together they may exceed a node's attach limit.
     */
    if (strcmp(reason, "WorkerUnschedulable") == 0)
        return 0;
    if (strcmp(reason, "WorkerNotStarted") == 0)
        return left_ms(now_ms, since_ms, MOUNT_MS);
    /* Keep waiting, since separate pods could not pull the image either. */
    if (strcmp(reason, "WorkerImageNotPulled") == 0)
        return START_MS;
    return left_ms(now_ms, since_ms, START_MS);
}

void plan_share_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_sharing *sharing = &o->sharing;

    if (a->kind == DC_ACT_CREATE_WORKER && sharing->gather_ms > 0) {
        a->kind = DC_ACT_REST;
        a->wait_ms = sharing->gather_ms;
    } else if (a->kind == DC_ACT_DELETE_WORKER && sharing->keep_ms > 0) {
        a->kind = DC_ACT_REST;
        a->wait_ms = sharing->keep_ms;
        if (plan_text_equals(a->report.reason, "WaitingForWorker"))
            plan_report(
                a, a->report.phase, a->report.event, a->report.reason,
                "populated; waiting a moment for %u other PVCs that the same worker pod "
                "is populating",
                sharing->busy_claims);
    } else if (sharing->is_stalled &&
               (a->kind == DC_ACT_REST || a->kind == DC_ACT_START_FILL)) {
        if (sharing->split_ms > 0)
            plan_wake_within(a, sharing->split_ms);
        else
            a->kind = DC_ACT_DELETE_WORKER;
    }
}
