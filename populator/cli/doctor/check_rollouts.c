// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_rollouts.c - finds rolling updates of the agents that unready pods have
 * stalled.
 */
#include "cli/doctor/check.h"

#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "kube/object.h"
#include "runtime/names.h"

static bool is_overdue(const struct cli_observation *s, const json_t *pod)
{
    const json_t *ready = dc_json_condition(pod, "Ready");
    const char *since = ready ? dc_json_text_or_empty(ready, "lastTransitionTime")
                              : dc_json_text_or_empty(pod, "metadata.creationTimestamp");
    int64_t since_ms;

    return !dc_json_has_condition(pod, "Ready") && dc_clock_parse(since, &since_ms) &&
           s->now_ms - since_ms >= (int64_t)s->stuck_after_s * 1000;
}

/*
 * Return maxUnavailable or maxSurge as a number of pods. A percentage is rounded up, as in
 * Kubernetes.
 */
static int64_t get_limit(const json_t *set, const char *name)
{
    const json_t *limit =
        json_object_get(dc_json_at(set, "spec.updateStrategy.rollingUpdate"), name);
    const char *text = json_string_value(limit);
    int64_t percent = 0;

    if (!text)
        return json_integer_value(limit);
    for (; *text >= '0' && *text <= '9' && percent < 100; text++)
        percent = percent * 10 + (*text - '0');
    return (percent * dc_json_int(set, "status.desiredNumberScheduled") + 99) / 100;
}

static void check_rollout(const struct cli_observation *s, const json_t *set,
                          struct cli_findings *f)
{
    const int64_t desired = dc_json_int(set, "status.desiredNumberScheduled");
    const int64_t updated = dc_json_int(set, "status.updatedNumberScheduled");
    const bool is_bundle = dc_json_label(dc_json_at(set, "spec.template"), DC_LABEL_BUNDLE);
    const json_t *pod, *blocker = NULL;
    int64_t overdue = 0;
    char why[512];
    size_t i;

    json_array_foreach (s->list[is_bundle ? CLI_BUNDLE_PODS : CLI_PODS].body, i, pod)
        if (dc_is_owned_by(pod, set) && is_overdue(s, pod)) {
            blocker = pod;
            overdue++;
        }
    if (!blocker || overdue < get_limit(set, "maxUnavailable") + get_limit(set, "maxSurge"))
        return;
    dc_autofree char *advice = dc_xasprintf(
        "if the pod's node cannot run DaemonSets, exclude it with an affinity. For "
        "details, run: kubectl describe pod -n %s %s",
        dc_namespace(blocker), dc_name(blocker));

    cli_explain_unready_pod(blocker, why, sizeof why);
    if (updated < desired)
        cli_add_finding(f, CLI_WRONG, "rollout", advice,
                        "the update of DaemonSet %s has stalled at %lld of %lld nodes, because "
                        "pod %s is not ready: %s",
                        dc_name(set), (long long)updated, (long long)desired, dc_name(blocker),
                        why);
    else if (!dc_json_str(blocker, "spec.nodeName"))
        cli_add_finding(
            f, CLI_NOTE, "rollout", advice,
            "the next update of DaemonSet %s will stall, because pod %s is not scheduled: %s",
            dc_name(set), dc_name(blocker), why);
}

void cli_check_rollouts(const struct cli_observation *s, struct cli_findings *f)
{
    const json_t *set;
    size_t i;

    json_array_foreach (s->list[CLI_DAEMONSETS].body, i, set)
        if (dc_json_text_is(set, "spec.updateStrategy.type", "RollingUpdate"))
            check_rollout(s, set, f);
}
