// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule_check.c - validates a schedule by building, and then discarding, a
 * snapshot's initial status.
 */
#include "snapshots/schedule_check.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/process/runtime.h"
#include "schedules/pvc_outcome.h"
#include "snapshots/loss_policy.h"
#include "snapshots/plan.h"

/*
 * Workloads are not watched, so the check is retried, backing off from 3 s to about 6 minutes.
 */
#define RETRY_MS      3000u
#define DOUBLINGS_MAX 7u

/* A PVC that cannot be captured is no reason to refuse, because the others are still stored. */
static void check_exclusions(const json_t *status, struct dc_ws_check *check,
                             struct dc_ws_refusal *ret)
{
    const json_t *volume;
    size_t i;

    check->warning[0] = '\0';
    json_array_foreach (json_object_get(status, "excludedVolumes"), i, volume) {
        const enum dc_pvc_outcome outcome = dc_get_recorded_outcome(volume);

        /* The storage of such a PVC can be checked only once it is bound. */
        if (outcome == DC_PVC_NO_DATA || dc_json_text_is(volume, "reason", DC_PVC_NOT_READY)) {
            ret->reason = ret->reason ? ret->reason : DC_PVC_NOT_READY;
        } else if (outcome == DC_PVC_MISSING) {
            (void)snprintf(check->warning, sizeof check->warning,
                           "snapshots will lack PVC %s: %s",
                           dc_json_text_or_empty(volume, "name"),
                           dc_json_text_or_empty(volume, "message"));
        }
    }
}

static bool has_pod_hooks(const json_t *status)
{
    return dc_json_at(json_array_get(json_object_get(status, "preHooks"), 0), "podName");
}

/*
 * Tests the permission for hooks, if skipping them would fail the snapshots. The request names
 * no existing pod and no command, so it runs nothing. Returns whether it was added to `out`.
 */
static bool ask_about_hooks(struct dc_view *v, const json_t *schedule, const json_t *status,
                            struct dc_ws_refusal *if_denied, struct dc_outcome *out)
{
    const unsigned losses =
        dc_snapshot_judge(json_object_get(schedule, "spec"), status, "HooksNotAllowed");
    const struct dc_kube_request exec = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_POD, dc_namespace(schedule), "decant-permission-check", "exec"}};
    char names[DC_LOSSES_TEXT], advice[DC_WS_TEXT_SIZE];

    if (!has_pod_hooks(status) || !losses || !dc_ws_refuses_losses(v, schedule))
        return false;
    *if_denied = (struct dc_ws_refusal){.reason = DC_LOSS_REFUSED, .losses = losses};
    (void)snprintf(if_denied->message, sizeof if_denied->message,
                   DC_WS_HOOKS_DENIED
                   ", so the snapshots would be Degraded (%s). " DC_WS_ALLOW_HOOKS "%.400s",
                   dc_losses_format(losses, names), dc_namespace(schedule), v->config->ns,
                   dc_ws_advise_on_losses(schedule, losses, advice));
    out->step = DC_WS_CHECKING_HOOKS;
    out->tolerates_4xx = true;
    dc_add_request(out, &exec, NULL);
    return true;
}

bool dc_ws_check_continue(struct dc_view *v, const json_t *schedule, struct dc_ws_check *check,
                          struct dc_outcome *out)
{
    struct dc_ws_refusal refusal = {0};

    if (v->step == DC_WS_CHECKING_HOOKS) {
        if (v->answers[0].answer == DC_KUBE_DENIED)
            refusal = check->hooks;
        check->has_passed = v->answers[0].answer == DC_KUBE_NOT_FOUND;
    } else {
        if (!dc_ws_continue_reading(v, schedule, &check->source, &refusal, out))
            return false;
        if (out->n_requests > 0)
            return true;
        dc_autojson json_t *status = dc_steal(out->status);
        check_exclusions(status, check, &refusal);
        if (!refusal.reason && ask_about_hooks(v, schedule, status, &check->hooks, out))
            return true;
        check->has_passed = status && !refusal.reason;
    }
    /* Keep checking, so that the warning ends when its cause does. */
    check->has_passed = check->has_passed && !check->warning[0];
    check->has_result = check->has_passed || check->tries > 1;
    /*
     * The workload may be applied a moment after its schedule, and its PVCs take time to bind.
     */
    const bool reports =
        refusal.reason && check->tries > 1 && strcmp(refusal.reason, DC_PVC_NOT_READY) != 0;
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
