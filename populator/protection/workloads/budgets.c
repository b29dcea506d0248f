// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/budgets.c - follows Kubernetes v1.36: pkg/registry/core/pod/storage/eviction.go and
 * pkg/controller/disruption.
 */
#include "workloads/budgets.h"

#include "base/num.h"
#include "shared/volumes/node_selection.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

/* The pods of the current group that one budget selects. */
struct covered_pods {
    int64_t all, ready, unready;
    /* The most pods that any of their workloads lacks. */
    int64_t missing;
};

static bool covers_pod(const json_t *budget, const json_t *pod)
{
    return dc_json_text_is(budget, "kind", dc_kube_resource(DC_KUBE_BUDGET)->kind) &&
           dc_selector_matches(dc_json_at(budget, "spec.selector"), pod);
}

static int64_t count_missing_pods(const struct dc_stop *stop, const json_t *workload)
{
    int64_t n = dc_stop_is_foreign(workload) ? 0 : dc_workload_count_replicas(workload);
    const json_t *pod;
    size_t i;

    json_array_foreach (stop->pods, i, pod)
        n -= dc_ws_pod_stops_with_workload(pod, workload);
    return n;
}

/* Budgets do not apply to pods that are pending or have finished. */
static bool needs_permission(const struct dc_stop *stop, const json_t *pod)
{
    return !dc_json_text_is(pod, "status.phase", "Pending") && !dc_ws_pod_has_finished(pod) &&
           dc_stop_must_remove_pod(stop, pod) &&
           dc_workload_is_running(dc_stop_find_owner(stop, pod));
}

static struct covered_pods count_pods(const struct dc_stop *stop, const json_t *budget)
{
    struct covered_pods n = {0};
    const json_t *pod;
    size_t i;

    json_array_foreach (stop->pods, i, pod) {
        if (!covers_pod(budget, pod) || !needs_permission(stop, pod))
            continue;
        n.all++;
        n.ready += dc_json_has_condition(pod, "Ready");
        n.missing = DC_MAX(n.missing, count_missing_pods(stop, dc_stop_find_owner(stop, pod)));
    }
    n.unready = n.all - n.ready;
    return n;
}

/* With a number in minAvailable, status.expectedPods counts only the pods that exist. */
static bool can_ever_allow(const json_t *budget, const struct covered_pods *n)
{
    const int64_t expected =
        dc_json_int(budget, "status.expectedPods") +
        (json_is_integer(dc_json_at(budget, "spec.minAvailable")) ? n->missing : 0);

    return n->all <= expected - dc_json_int(budget, "status.desiredHealthy");
}

static bool allows_now(const json_t *budget, const struct covered_pods *n)
{
    return n->ready <= dc_json_int(budget, "status.disruptionsAllowed") &&
           (n->unready == 0 ||
            dc_json_text_is(budget, "spec.unhealthyPodEvictionPolicy", "AlwaysAllow") ||
            dc_json_int(budget, "status.currentHealthy") >=
                dc_json_int(budget, "status.desiredHealthy"));
}

/* The API server refuses every eviction of such a pod. */
static bool has_pod_with_several_budgets(const struct dc_stop *stop)
{
    const json_t *pod, *budget;
    size_t i, k;

    json_array_foreach (stop->pods, i, pod) {
        size_t n = 0;

        json_array_foreach (stop->related, k, budget)
            n += covers_pod(budget, pod);
        if (n > 1 && needs_permission(stop, pod))
            return true;
    }
    return false;
}

struct dc_budget_verdict dc_budgets_judge(const struct dc_stop *stop)
{
    struct dc_budget_verdict verdict = {.prevent_eviction = has_pod_with_several_budgets(stop)};
    const json_t *budget;
    size_t i;

    json_array_foreach (stop->related, i, budget) {
        const struct covered_pods n = count_pods(stop, budget);
        const bool is_current = dc_json_int(budget, "status.observedGeneration") >=
                                dc_json_int(budget, "metadata.generation");

        if (n.all == 0)
            continue;
        if (is_current && !can_ever_allow(budget, &n))
            verdict.prevent_eviction = true;
        else if (!is_current || !allows_now(budget, &n))
            verdict.awaited = dc_name(budget);
    }
    return verdict;
}
