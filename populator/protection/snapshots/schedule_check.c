// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule_check.c - validates a schedule by building, and then discarding, a
 * snapshot's initial status.
 */
#include "snapshots/schedule_check.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/schedule/scheduled_snapshot.h"

/*
 * Workloads are not watched, so the check is retried, backing off from 3 s to about 6 minutes.
 */
#define RETRY_MS      3000u
#define DOUBLINGS_MAX 7u

static void refuse_exclusion(const json_t *status, struct dc_ws_refusal *ret)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "excludedVolumes"), i, volume) {
        if (!dc_snapshot_excludes_claim(volume))
            continue;
        ret->reason = "Incomplete";
        (void)snprintf(ret->message, sizeof ret->message, "snapshots will lack PVC %s: %s",
                       dc_json_text_or_empty(volume, "name"),
                       dc_json_text_or_empty(volume, "message"));
    }
}

bool dc_ws_check_continue(struct dc_view *v, const json_t *schedule, struct dc_ws_check *check,
                          struct dc_outcome *out)
{
    struct dc_ws_refusal refusal = {0};

    if (!dc_ws_continue_reading(v, schedule, &check->source, &refusal, out))
        return false;
    if (out->n_requests > 0)
        return true;
    dc_autojson json_t *status = dc_steal(out->status);
    refuse_exclusion(status, &refusal);
    check->has_passed = status && !refusal.reason;
    check->has_result = check->has_passed || check->tries > 1;
    /*
     * The workload may be applied a moment after its schedule, and its PVCs take time to bind.
     */
    const bool reports =
        refusal.reason && check->tries > 1 && strcmp(refusal.reason, "ClaimNotReady") != 0;
    (void)snprintf(check->problem, sizeof check->problem, "%s", reports ? refusal.message : "");
    check->losses = refusal.losses;
    check->generation = dc_json_int(schedule, "metadata.generation");
    return false;
}

void dc_ws_check_follow_spec(const json_t *schedule, struct dc_ws_check *check)
{
    if (!check->losses || check->generation == dc_json_int(schedule, "metadata.generation"))
        return;
    check->has_result = false;
    check->problem[0] = '\0';
    check->losses = 0;
    check->due_ms = 0;
}

void dc_ws_check_start(struct dc_view *v, const json_t *schedule, struct dc_ws_check *check,
                       struct dc_outcome *out)
{
    if (check->has_passed)
        return;
    if (v->now_ms < check->due_ms) {
        dc_wake_in(out, check->due_ms - v->now_ms);
        return;
    }
    check->due_ms = v->now_ms + (RETRY_MS << DC_MIN(check->tries, DOUBLINGS_MAX));
    check->tries++;
    dc_ws_read_source(v, schedule, &check->source, out);
    out->tolerates_4xx = true;
}
