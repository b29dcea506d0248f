// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/placement.c - the scheduling rules that depend on where a pod's volumes are. See
 * "Assigning Pods to Nodes" in the Kubernetes documentation.
 */
#include "workloads/placement.h"

#include "base/text/text_list.h"
#include "shared/volumes/node_selection.h"
#include "workloads/workload.h"

#define REQUIRED      ".requiredDuringSchedulingIgnoredDuringExecution"
#define ANTI_AFFINITY "affinity.podAntiAffinity" REQUIRED

/* --- One pod and one node --- */

const char *dc_placement_check_node(const json_t *spec, const json_t *pod, const json_t *node)
{
    const bool bypasses_scheduler =
        dc_json_str(spec, "nodeName") && spec != json_object_get(pod, "spec");

    if (dc_node_is_down(node))
        return "is not Ready";
    if (!dc_placement_allows(spec, node) ||
        (bypasses_scheduler && !dc_json_text_is(spec, "nodeName", dc_name(node))))
        return "does not match the pod's node selector or affinity";
    if (bypasses_scheduler || dc_node_is_tolerated(node, spec) ||
        dc_node_is_tolerated(node, json_object_get(pod, "spec")))
        return NULL;
    return dc_json_bool(node, "spec.unschedulable")
               ? "is cordoned"
               : "has a taint that the pod does not tolerate";
}

/*
 * Returns the pod spec in the template from which the replacement will be created or, for an
 * operator's pod, its own spec.
 */
static const json_t *get_replacement_pod_spec(const struct dc_placement *p, const json_t *pod)
{
    const json_t *status = dc_stop_get_status(p->stop);
    const bool restores_template = p->stop->target && !json_object_get(status, "operation");
    const json_t *workload = restores_template ? json_object_get(status, "workload")
                                               : dc_stop_find_owner(p->stop, pod);

    return dc_stop_is_foreign(workload) ? json_object_get(pod, "spec")
                                        : dc_json_at(workload, "spec.template.spec");
}

static bool reaches_volumes(const struct dc_placement *p, const json_t *pod, const json_t *node)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume)
        if (!dc_volume_fits_node(
                json_object_get(p->volumes, dc_workload_get_claim_name(volume)), node))
            return false;
    return true;
}

static bool fits_node(const struct dc_placement *p, const json_t *pod, const json_t *node)
{
    return reaches_volumes(p, pod, node) &&
           !dc_placement_check_node(get_replacement_pod_spec(p, pod), pod, node);
}

static const json_t *find_node(const struct dc_placement *p, const json_t *pod)
{
    return dc_json_find(p->nodes, "metadata.name", dc_json_text_or_empty(pod, "spec.nodeName"));
}

bool dc_placement_can_stay(const struct dc_placement *p, const json_t *pod)
{
    return fits_node(p, pod, find_node(p, pod));
}

/* --- Anti-affinity --- */

/* Charts often list the pod's own namespace. */
static bool is_supported_affinity_term(const json_t *term, const char *ns)
{
    const json_t *namespaces = json_object_get(term, "namespaces");

    return !json_object_get(term, "namespaceSelector") &&
           !json_object_get(term, "matchLabelKeys") &&
           !json_object_get(term, "mismatchLabelKeys") &&
           json_array_size(namespaces) == dc_json_strings_contain(namespaces, ns);
}

bool dc_placement_is_repelled(const json_t *spec, const char *ns, const json_t *node,
                              const json_t *other, const json_t *other_node)
{
    const json_t *term;
    size_t i;

    json_array_foreach (dc_json_at(spec, ANTI_AFFINITY), i, term) {
        const char *key = dc_json_text_or_empty(term, "topologyKey");

        if (is_supported_affinity_term(term, ns) &&
            dc_selector_matches(json_object_get(term, "labelSelector"), other) &&
            json_equal(json_object_get(dc_json_at(node, "metadata.labels"), key),
                       json_object_get(dc_json_at(other_node, "metadata.labels"), key)))
            return true;
    }
    return false;
}

/* Whether `other` keeps a pod with this spec off the node, wherever `other` will run. */
static bool conflicts_with_anti_affinity(const struct dc_placement *p, const json_t *other,
                                         const json_t *spec, const json_t *node)
{
    const char *ns = dc_namespace(other);
    const json_t *each;
    bool can_run = false;
    size_t i;

    if (!dc_stop_will_end_pod(p->stop, other))
        return dc_placement_is_repelled(spec, ns, node, other, find_node(p, other));
    json_array_foreach (p->nodes, i, each) {
        if (!fits_node(p, other, each))
            continue;
        if (!dc_placement_is_repelled(spec, ns, node, other, each))
            return false;
        can_run = true;
    }
    return can_run;
}

static const char *check_other_pods(const struct dc_placement *p, const json_t *pod,
                                    const json_t *node)
{
    const json_t *spec = get_replacement_pod_spec(p, pod), *other;
    size_t i;

    json_array_foreach (p->stop->pods, i, other)
        if (other != pod && dc_workload_pod_is_active(other) &&
            conflicts_with_anti_affinity(p, other, spec, node))
            return "is ruled out by the pod's anti-affinity";
    return NULL;
}

/* --- All nodes --- */

const char *dc_placement_find_obstacle(const struct dc_placement *p, const json_t *pod,
                                       const json_t **ret_node)
{
    const char *obstacle = "";
    const json_t *node;
    size_t i;

    *ret_node = NULL;
    json_array_foreach (p->nodes, i, node) {
        if (!reaches_volumes(p, pod, node))
            continue;
        *ret_node = node;
        obstacle = dc_placement_check_node(get_replacement_pod_spec(p, pod), pod, node);
        if (!obstacle)
            obstacle = check_other_pods(p, pod, node);
        if (!obstacle)
            return NULL;
    }
    return obstacle;
}

const char *dc_placement_find_unchecked(const json_t *pod)
{
    const json_t *spec = json_object_get(pod, "spec"), *each;
    size_t i;

    if (dc_json_at(spec, "affinity.podAffinity" REQUIRED))
        return "pod affinity";
    json_array_foreach (dc_json_at(spec, ANTI_AFFINITY), i, each)
        if (!is_supported_affinity_term(each, dc_namespace(pod)))
            return "anti-affinity";
    if (dc_json_find(json_object_get(spec, "topologySpreadConstraints"), "whenUnsatisfiable",
                     "DoNotSchedule"))
        return "topology spread constraints";
    if (json_object_get(spec, "resourceClaims"))
        return "resource claims";
    json_array_foreach (json_object_get(spec, "containers"), i, each)
        if (dc_json_at(each, "resources.requests"))
            return "resource requests";
    return NULL;
}
