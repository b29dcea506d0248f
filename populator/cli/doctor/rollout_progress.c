// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/rollout_progress.c - recognizes pods that are unready only because their DaemonSet
 * is rolling out.
 */
#include "cli/doctor/check.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "kube/object.h"

static bool has_failed_container(const json_t *statuses)
{
    const json_t *status;
    size_t i;

    json_array_foreach (statuses, i, status) {
        const char *reason = dc_json_str(status, "state.waiting.reason");

        if (dc_json_int(status, "restartCount") > 0 ||
            (reason && strcmp(reason, "ContainerCreating") != 0 &&
             strcmp(reason, "PodInitializing") != 0))
            return true;
    }
    return false;
}

static bool is_recent(const struct cli_observation *s, const json_t *pod, const char *path)
{
    int64_t time_ms;

    return dc_clock_parse(dc_json_text_or_empty(pod, path), &time_ms) &&
           s->now_ms - time_ms < (int64_t)s->stuck_after_s * 1000;
}

static bool is_starting_or_stopping(const struct cli_observation *s, const json_t *pod)
{
    if (dc_json_is_deleting(pod))
        return is_recent(s, pod, "metadata.deletionTimestamp");
    return is_recent(s, pod, "metadata.creationTimestamp") &&
           !has_failed_container(dc_json_at(pod, "status.initContainerStatuses")) &&
           !has_failed_container(dc_json_at(pod, "status.containerStatuses"));
}

bool cli_report_rollout_in_progress(const struct cli_observation *s, const json_t *pod,
                                    const char *topic, struct cli_findings *f)
{
    const json_t *set;
    size_t i;

    if (!is_starting_or_stopping(s, pod))
        return false;
    json_array_foreach (s->list[CLI_DAEMONSETS].body, i, set) {
        if (!dc_is_owned_by(pod, set) ||
            !dc_json_text_is(set, "spec.updateStrategy.type", "RollingUpdate"))
            continue;
        dc_autofree char *advice =
            dc_xasprintf("to wait for it, run: kubectl rollout status daemonset/%s -n %s",
                         dc_name(set), dc_namespace(set));

        cli_add_finding(f, CLI_NOTE, topic, advice,
                        "a rollout of DaemonSet %s is in progress: pod %s on node %s is %s",
                        dc_name(set), dc_name(pod), dc_json_text_or_empty(pod, "spec.nodeName"),
                        dc_json_is_deleting(pod) ? "terminating" : "starting");
        return true;
    }
    return false;
}
