// SPDX-License-Identifier: Apache-2.0
/* snapshots/failed_thaw.c - reports a workload that a snapshot may have left frozen. */
#include "snapshots/failed_thaw.h"

#include <stdio.h>

#include "runtime/condition.h"
#include "runtime/stop_names.h"
#include "snapshots/initial_status.h"

/* Whether the post hook of `other` has succeeded in this pod. */
static bool has_thawed_pod(const json_t *other, const char *pod)
{
    const json_t *status = json_object_get(other, "status");

    return dc_json_find(json_object_get(status, "postHooks"), "podName", pod) &&
           json_object_get(status, "frozenSeconds") &&
           !json_object_get(status, "pendingThaws") &&
           !dc_json_find(json_object_get(status, "sourceIndications"), "indication",
                         DC_POST_HOOK_FAILED);
}

static bool may_pod_be_frozen(struct dc_view *v, const json_t *snapshot, const char *name)
{
    const json_t *pod = dc_view_get(v, DC_KUBE_POD, dc_namespace(snapshot), name), *other;
    const int64_t start_s = dc_time_s(snapshot, "status.startTime");
    size_t i;

    if (!pod || dc_time_s(pod, "metadata.creationTimestamp") > start_s)
        return false;
    const json_t *all =
        dc_view_in_namespace(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(snapshot));

    json_array_foreach (all, i, other)
        if (dc_time_s(other, "status.startTime") > start_s && has_thawed_pod(other, name))
            return false;
    return true;
}

/* Only pods count, because KubeVirt thaws a VM by itself long before the retries end. */
static bool may_stay_frozen(struct dc_view *v, const json_t *snapshot)
{
    const json_t *hook;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.postHooks"), i, hook)
        if (dc_json_str(hook, "podName") &&
            may_pod_be_frozen(v, snapshot, dc_json_str(hook, "podName")))
            return true;
    return false;
}

void dc_ws_report_failed_thaw(struct dc_view *v, const json_t *snapshot,
                              const struct dc_ws_hook_summary *hooks, struct dc_outcome *out)
{
    const bool is_reported =
        dc_json_text_is(dc_readiness_find_unmet(snapshot), "reason", DC_POST_HOOK_FAILED);
    char message[DC_WS_TEXT_SIZE];

    if (!is_reported && !hooks->frozen_text)
        return;
    if (hooks->has_thawed || (!hooks->pending && !may_stay_frozen(v, snapshot))) {
        dc_condition_remove(out->status, DC_WORKLOAD_READY);
    } else if (!is_reported) {
        (void)snprintf(message, sizeof message,
                       "the workload may still be frozen, because it could not be thawed: %s. "
                       "Fix that, and take another snapshot",
                       hooks->frozen_text);
        dc_set_condition(out, v, snapshot, DC_WORKLOAD_READY, false, DC_POST_HOOK_FAILED,
                         message);
    }
}
