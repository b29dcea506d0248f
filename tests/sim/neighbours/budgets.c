// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/budgets.c - computes the status of PodDisruptionBudgets. Based on
 * pkg/controller/disruption in Kubernetes 1.36, whose functions the comments name.
 */
#include "base/num.h"
#include "base/time/clock.h"
#include "sim/core/core.h"
#include "sim/neighbours/workloads.h"

/* For this long, a pod that was granted an eviction does not count as healthy. */
#define DELETION_TIMEOUT_MS INT64_C(120000)

/* Returns the workload with the pod's scale, or NULL. No custom resource has one here. */
static const json_t *find_scaled_owner(const json_t *object)
{
    const json_t *reference = sim_find_controller(object);
    const int kind = sim_find_kind(reference);

    if (kind != DC_KUBE_STATEFULSET && kind != DC_KUBE_DEPLOYMENT && kind != DC_KUBE_REPLICASET)
        return NULL;
    const json_t *owner = sim_get(kind, sim_namespace(object), dc_json_str(reference, "name"));

    if (!sim_is_owned_by(object, owner))
        return NULL;
    return sim_find_controller(owner) && kind == DC_KUBE_REPLICASET ? find_scaled_owner(owner)
                                                                    : owner;
}

/* getExpectedScale(). Returns -1 if a pod's controller has no scale. */
static int64_t sum_scales(const json_t *budget)
{
    dc_autojson json_t *counted = json_object();
    int64_t n = 0;

    sim_each (pod, DC_KUBE_POD, sim_namespace(budget)) {
        if (!sim_budget_covers(budget, pod) || !sim_find_controller(pod))
            continue;
        const json_t *owner = find_scaled_owner(pod);

        if (!owner)
            return -1;
        if (!json_object_get(counted, sim_uid(owner)))
            n += dc_json_int(owner, "spec.replicas");
        json_object_set(counted, sim_uid(owner), json_true());
    }
    return n;
}

/* buildDisruptedPodMap() */
static bool keep_if_disrupted(const json_t *budget, const json_t *pod, json_t *status)
{
    json_t *time = json_object_get(dc_json_at(budget, "status.disruptedPods"), sim_name(pod));
    int64_t evicted_ms = 0;

    if (!time)
        return false;
    (void)dc_clock_parse(json_string_value(time), &evicted_ms);
    const int64_t left_ms = evicted_ms + DELETION_TIMEOUT_MS - sim_wall_ms();

    if (left_ms <= 0)
        return false;
    if (!json_object_get(status, "disruptedPods"))
        sim_put(status, "disruptedPods", json_object());
    json_object_set(json_object_get(status, "disruptedPods"), sim_name(pod), time);
    sim_wake(&sim_workloads, (uint64_t)left_ms);
    return true;
}

static void report_allowance(const json_t *budget, json_t *status, int64_t allowed,
                             const char *reason)
{
    sim_put(status, "disruptionsAllowed", json_integer(allowed));
    sim_put(status, "conditions",
            json_pack("[{ss ss ss}]", "type", "DisruptionAllowed", "status",
                      allowed > 0 ? "True" : "False", "reason", reason));
    sim_report_status(budget, status);
}

/* trySync() and getExpectedPodCount() */
void sim_sync_budget(const json_t *budget)
{
    const json_t *minimum = dc_json_at(budget, "spec.minAvailable");
    const json_t *maximum = dc_json_at(budget, "spec.maxUnavailable");
    const bool counts_pods = json_is_integer(minimum);
    int64_t expected = counts_pods || (!minimum && !maximum) ? 0 : sum_scales(budget);
    int64_t healthy = 0, desired = 0;

    /* failSafe() leaves observedGeneration as it is. */
    if (expected < 0) {
        const json_t *old = json_object_get(budget, "status");

        report_allowance(budget, old ? json_deep_copy(old) : json_object(), 0, "SyncFailed");
        return;
    }
    json_t *status =
        json_pack("{sO}", "observedGeneration", dc_json_at(budget, "metadata.generation"));

    sim_each (pod, DC_KUBE_POD, sim_namespace(budget)) {
        if (!sim_budget_covers(budget, pod))
            continue;
        expected += counts_pods;
        healthy += !dc_json_is_deleting(pod) && !keep_if_disrupted(budget, pod, status) &&
                   dc_json_has_condition(pod, "Ready");
    }
    if (maximum)
        desired = DC_MAX(expected - sim_resolve_percentage(maximum, expected, true), 0);
    else if (minimum)
        desired = sim_resolve_percentage(minimum, expected, true);
    const int64_t allowed = expected > 0 ? DC_MAX(healthy - desired, 0) : 0;

    sim_put(status, "currentHealthy", json_integer(healthy));
    sim_put(status, "desiredHealthy", json_integer(desired));
    sim_put(status, "expectedPods", json_integer(expected));
    report_allowance(budget, status, allowed,
                     allowed > 0 ? "SufficientPods" : "InsufficientPods");
}
