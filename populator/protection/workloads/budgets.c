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

/* The unfinished pods that one budget selects. */
struct covered_pods {
    /* Those of the current group that need its permission, and how many of them are Ready. */
    int64_t evicted, ready;
    int64_t others;
    /* The most pods that a workload of the evicted ones lacks. */
    int64_t missing;
    bool has_unready_other;
};

static bool is_budget(const json_t *object)
{
    return dc_json_text_is(object, "kind", dc_kube_resource(DC_KUBE_BUDGET)->kind);
}

static bool covers_pod(const json_t *budget, const json_t *pod)
{
    return dc_selector_matches(dc_json_at(budget, "spec.selector"), pod) &&
           !dc_workload_pod_has_finished(pod);
}

static int64_t count_missing_pods(const struct dc_stop *stop, const json_t *workload)
{
    int64_t n = dc_workload_count_replicas(workload);
    const json_t *pod;
    size_t i;

    if (dc_stop_is_foreign(workload))
        return 0;
    json_array_foreach (stop->pods, i, pod)
        n -= dc_workload_pod_stops_with_workload(pod, workload) &&
             !dc_workload_pod_has_finished(pod);
    return n;
}

/* Budgets do not apply to pending pods, and those of a stopped workload are deleted. */
static bool needs_permission(const struct dc_stop *stop, const json_t *pod)
{
    return !dc_json_text_is(pod, "status.phase", "Pending") &&
           dc_stop_must_remove_pod(stop, pod) &&
           dc_workload_is_running(dc_stop_find_owner(stop, pod));
}

static struct covered_pods count_pods(const struct dc_stop *stop, const json_t *budget)
{
    struct covered_pods n = {0};
    const json_t *pod, *counted = NULL;
    size_t i;

    json_array_foreach (stop->pods, i, pod) {
        if (!covers_pod(budget, pod))
            continue;
        if (!needs_permission(stop, pod)) {
            n.others++;
            n.has_unready_other |=
                dc_json_is_deleting(pod) || !dc_json_has_condition(pod, "Ready");
            continue;
        }
        const json_t *workload = dc_stop_find_owner(stop, pod);

        n.evicted++;
        n.ready += dc_json_has_condition(pod, "Ready");
        if (workload != counted)
            n.missing = DC_MAX(n.missing, count_missing_pods(stop, workload));
        counted = workload;
    }
    return n;
}

/*
 * With a number in minAvailable, status.expectedPods counts only the pods that existed at the
 * last sync. A budget that requires no healthy pod refuses unready pods nevertheless.
 */
static bool can_ever_allow(const json_t *budget, const struct covered_pods *n)
{
    const int64_t desired = dc_json_int(budget, "status.desiredHealthy");

    if (desired == 0)
        return n->evicted <= dc_json_int(budget, "status.disruptionsAllowed");
    if (json_is_integer(dc_json_at(budget, "spec.minAvailable")))
        return n->others + n->missing >= desired;
    return dc_json_int(budget, "status.expectedPods") - n->evicted >= desired;
}

static bool allows_now(const json_t *budget, const struct covered_pods *n)
{
    return n->ready <= dc_json_int(budget, "status.disruptionsAllowed") &&
           (n->ready == n->evicted ||
            dc_json_text_is(budget, "spec.unhealthyPodEvictionPolicy", "AlwaysAllow") ||
            dc_json_int(budget, "status.currentHealthy") >=
                dc_json_int(budget, "status.desiredHealthy"));
}

enum budget_answer { ALLOWS, ALLOWS_LATER, NEVER_ALLOWS };

static enum budget_answer ask_budget(const struct dc_stop *stop, const json_t *budget)
{
    const struct covered_pods n = count_pods(stop, budget);

    if (n.evicted == 0)
        return ALLOWS;
    /* Kubernetes cannot compute the budget if the pods' owner has no scale subresource. */
    if (dc_json_find(dc_json_at(budget, "status.conditions"), "reason", "SyncFailed"))
        return n.has_unready_other ? ALLOWS_LATER : NEVER_ALLOWS;
    if (!dc_is_generation_observed(budget))
        return ALLOWS_LATER;
    if (!can_ever_allow(budget, &n))
        return NEVER_ALLOWS;
    return allows_now(budget, &n) ? ALLOWS : ALLOWS_LATER;
}

/* The API server refuses every eviction of such a pod. */
static bool has_pod_with_several_budgets(const struct dc_stop *stop)
{
    const json_t *pod, *budget;
    size_t i, k;

    json_array_foreach (stop->pods, i, pod) {
        size_t n = 0;

        if (!needs_permission(stop, pod))
            continue;
        json_array_foreach (stop->related, k, budget)
            n += is_budget(budget) && covers_pod(budget, pod);
        if (n > 1)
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
        const enum budget_answer answer = is_budget(budget) ? ask_budget(stop, budget) : ALLOWS;

        verdict.prevent_eviction |= answer == NEVER_ALLOWS;
        if (answer == ALLOWS_LATER)
            verdict.awaited = dc_name(budget);
    }
    return verdict;
}
