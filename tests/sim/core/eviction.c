// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/eviction.c - the subresource pods/eviction. Based on
 * pkg/registry/core/pod/storage/eviction.go in Kubernetes 1.36.
 */
#include "sim/core/core.h"

/* A missing selector matches no pod, and an empty one all. */
bool sim_budget_covers(const json_t *budget, const json_t *pod)
{
    const json_t *selector = dc_json_at(budget, "spec.selector");

    return selector && sim_matches(selector, pod);
}

/* canIgnorePDB() */
static bool ignores_budgets(const json_t *pod)
{
    return !dc_json_text_is(pod, "status.phase", "Running") || dc_json_is_deleting(pod);
}

static bool is_free_to_evict(const json_t *budget, const json_t *pod)
{
    const int64_t desired = dc_json_int(budget, "status.desiredHealthy");

    return !dc_json_has_condition(pod, "Ready") &&
           (dc_json_text_is(budget, "spec.unhealthyPodEvictionPolicy", "AlwaysAllow") ||
            (desired > 0 && dc_json_int(budget, "status.currentHealthy") >= desired));
}

/* checkAndDecrement() */
static bool take_disruption(const json_t *budget, const json_t *pod, bool dry_run)
{
    const int64_t allowed = dc_json_int(budget, "status.disruptionsAllowed");

    if (allowed == 0 || dc_json_int(budget, "status.observedGeneration") <
                            dc_json_int(budget, "metadata.generation"))
        return false;
    if (!dry_run)
        sim_patch_status(budget, "{disruptionsAllowed: %d, disruptedPods: {'%s': '%s'}}",
                         (int)allowed - 1, sim_name(pod), sim_timestamp());
    return true;
}

/* The budget is charged before the preconditions are checked. Policies see no deletion. */
struct sim_reply sim_serve_eviction(const struct sim_request *request, const json_t *pod)
{
    const struct sim_request deletion = {.verb = DC_KUBE_DELETE,
                                         .kind = DC_KUBE_POD,
                                         .ns = request->ns,
                                         .name = request->name,
                                         .body = dc_json_at(request->body, "deleteOptions"),
                                         .dry_run = request->dry_run};
    const json_t *budget = NULL;
    const char *dropped = NULL;

    if (!dc_json_text_is(request->body, "metadata.name", request->name))
        return sim_refusal(400, "BadRequest",
                           "name in URL does not match name in Eviction object");
    sim_each (other, DC_KUBE_BUDGET, request->ns) {
        if (ignores_budgets(pod) || !sim_budget_covers(other, pod))
            continue;
        if (budget)
            return sim_refusal(500, "",
                               "This pod has more than one PodDisruptionBudget, which the "
                               "eviction subresource does not support.");
        budget = other;
    }
    if (budget && !is_free_to_evict(budget, pod) &&
        !take_disruption(budget, pod, request->dry_run))
        return sim_refusal(429, "TooManyRequests",
                           "Cannot evict pod as it would violate the pod's disruption budget.");
    const struct sim_reply reply = sim_serve(&deletion, &dropped);

    if (reply.status >= 300)
        return reply;
    return (struct sim_reply){
        .status = 201,
        .body = sim_yaml("{kind: Status, apiVersion: v1, status: Success, code: 201}")};
}
