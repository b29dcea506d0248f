// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/scheduler.c - chooses nodes for pods. Based on the scheduler plugins
 * nodeaffinity and volumebinding in Kubernetes 1.36.
 */
#include <string.h>

#include "sim/neighbours/workloads.h"

#define SELECTED_NODE "volume.kubernetes.io/selected-node"

const char *sim_get_claim_name(const json_t *pod, size_t volume)
{
    return dc_json_str(json_array_get(dc_json_at(pod, "spec.volumes"), volume),
                       "persistentVolumeClaim.claimName");
}

static bool meets_terms(const json_t *node, const json_t *selector)
{
    json_t *term;
    size_t i;

    json_array_foreach (json_object_get(selector, "nodeSelectorTerms"), i, term) {
        const json_t *field = json_array_get(json_object_get(term, "matchFields"), 0);

        if (sim_matches(term, node) &&
            (!field || sim_contains(json_object_get(field, "values"), sim_name(node)) ==
                           dc_json_text_is(field, "operator", "In")))
            return true;
    }
    return !selector;
}

/* The scheduler plugin volumerestrictions enforces ReadWriteOncePod. */
static bool is_taken_by_pod(const json_t *claim)
{
    if (!sim_contains(dc_json_at(claim, "spec.accessModes"), "ReadWriteOncePod"))
        return false;
    sim_each (pod, DC_KUBE_POD, sim_namespace(claim)) {
        if (!dc_json_str(pod, "spec.nodeName") || sim_has_finished(pod))
            continue;
        for (size_t i = 0; i < json_array_size(dc_json_at(pod, "spec.volumes")); i++)
            if (sim_get_claim_name(pod, i) &&
                strcmp(sim_get_claim_name(pod, i), sim_name(claim)) == 0)
                return true;
    }
    return false;
}

static bool can_serve_claim(const json_t *node, const json_t *claim)
{
    const json_t *class =
        sim_get(DC_KUBE_STORAGECLASS, NULL, dc_json_str(claim, "spec.storageClassName"));
    const json_t *volume = sim_get(DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const char *selected = dc_json_annotation(claim, SELECTED_NODE);

    if (!claim || dc_json_is_deleting(claim) || is_taken_by_pod(claim))
        return false;
    if (volume)
        return meets_terms(node, dc_json_at(volume, "spec.nodeAffinity.required"));
    return dc_json_text_is(class, "volumeBindingMode", "WaitForFirstConsumer") &&
           (!selected || strcmp(selected, sim_name(node)) == 0);
}

static bool can_take(const json_t *node, const json_t *pod)
{
    dc_autojson json_t *selector =
        json_pack("{sO*}", "matchLabels", dc_json_at(pod, "spec.nodeSelector"));

    for (size_t i = 0; i < json_array_size(dc_json_at(pod, "spec.volumes")); i++)
        if (sim_get_claim_name(pod, i) &&
            !can_serve_claim(
                node, sim_get(DC_KUBE_PVC, sim_namespace(pod), sim_get_claim_name(pod, i))))
            return false;
    return (!dc_json_bool(node, "spec.unschedulable") ||
            dc_json_find(dc_json_at(pod, "spec.tolerations"), "key",
                         "node.kubernetes.io/unschedulable")) &&
           sim_matches(selector, node) &&
           meets_terms(node, dc_json_at(pod, "spec.affinity.nodeAffinity."
                                             "requiredDuringSchedulingIgnoredDuringExecution"));
}

bool sim_are_claims_bound(const json_t *pod)
{
    for (size_t i = 0; i < json_array_size(dc_json_at(pod, "spec.volumes")); i++) {
        const json_t *claim =
            sim_get(DC_KUBE_PVC, sim_namespace(pod), sim_get_claim_name(pod, i));

        if (sim_get_claim_name(pod, i) && !dc_json_text_is(claim, "status.phase", "Bound"))
            return false;
    }
    return true;
}

static int64_t score_node(const json_t *node, const json_t *pod)
{
    const json_t
        *preferred = dc_json_at(
            pod, "spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution"),
        *term;
    int64_t score = 0;
    size_t i;

    json_array_foreach (preferred, i, term)
        if (meets_terms(node, sim_keep(json_pack("{s[O]}", "nodeSelectorTerms",
                                                 json_object_get(term, "preference")))))
            score += dc_json_int(term, "weight");
    return score;
}

static void schedule_pod(const json_t *pod)
{
    const json_t *node = NULL;

    sim_each (other, DC_KUBE_NODE, NULL)
        if ((!node || score_node(other, pod) > score_node(node, pod)) && can_take(other, pod))
            node = other;
    for (size_t i = 0; node && i < json_array_size(dc_json_at(pod, "spec.volumes")); i++) {
        const json_t *claim =
            sim_get(DC_KUBE_PVC, sim_namespace(pod), sim_get_claim_name(pod, i));

        if (claim && !dc_json_str(claim, "spec.volumeName") &&
            !dc_json_annotation(claim, SELECTED_NODE))
            sim_patch(claim, "{metadata: {annotations: {" SELECTED_NODE ": '%s'}}}",
                      sim_name(node));
    }
    if (node && sim_are_claims_bound(pod))
        sim_send(
            &(struct sim_request){.verb = DC_KUBE_CREATE,
                                  .kind = DC_KUBE_POD,
                                  .ns = sim_namespace(pod),
                                  .name = sim_name(pod),
                                  .subresource = "binding",
                                  .body = sim_yaml("{target: {name: '%s'}}", sim_name(node))});
}

static void schedule_all(void)
{
    sim_each (pod, DC_KUBE_POD, NULL)
        if (!dc_json_str(pod, "spec.nodeName") && !dc_json_is_deleting(pod))
            schedule_pod(pod);
}

static void install_nodes(void)
{
    for (int i = 1; i <= 2; i++)
        sim_create(
            "{kind: Node, metadata: {name: node-%d, labels: {kubernetes.io/hostname: node-%d, "
            "kubernetes.io/os: linux, kubernetes.io/arch: amd64}}, "
            "status: {conditions: [{type: Ready, status: 'True'}]}}\n---\n"
            "{kind: CSINode, metadata: {name: node-%d}, "
            "spec: {drivers: [{name: " SIM_DRIVER ", nodeID: node-%d, "
            "topologyKeys: [kubernetes.io/hostname]}]}}",
            i, i, i, i);
}

const struct sim_neighbour sim_scheduler = {
    .name = "scheduler", .act = schedule_all, .begin = install_nodes};
