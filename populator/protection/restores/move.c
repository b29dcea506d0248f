// SPDX-License-Identifier: Apache-2.0
/* restores/move.c - checks a move before anything stops, and chooses where its volumes go. */
#include "restores/sources.h"

#include <string.h>

#include "base/text/text.h"
#include "base/text/text_list.h"
#include "runtime/storage/claim_selector.h"
#include "runtime/storage/storage_class.h"
#include "shared/volumes/node_selection.h"
#include "workloads/placement.h"
#include "workloads/replica_checks.h"
#include "workloads/run_state.h"

struct move_preparation {
    json_t *status, *volumes;
    const json_t *restore;
    const struct dc_wr_findings *f;
    /* The names of all PVCs of the target, including those that stay where they are. */
    const json_t *used;
    struct dc_ws_refusal *refusal;
};

static const json_t *find_named(const json_t *objects, const char *name)
{
    return dc_json_find(objects, "metadata.name", name);
}

static const char *get_claim_name(const json_t *volume)
{
    return dc_json_text_or_empty(volume, "claimName");
}

static const char *get_class_name(const json_t *volume)
{
    return dc_json_text_or_empty(volume, "claim.spec.storageClassName");
}

/* Returns the StorageClass that provisions the new volume, or NULL. */
static const json_t *find_class(const struct move_preparation *m, const json_t *volume)
{
    const json_t *class = find_named(m->f->classes, get_class_name(volume));
    const char *real = dc_get_real_class_name(class);

    return real ? find_named(m->f->classes, real) : class;
}

static bool lets_pod_choose_node(const json_t *class)
{
    return dc_json_text_is(class, "volumeBindingMode", "WaitForFirstConsumer");
}

/* --- The old PVC --- */

void dc_wr_check_pods_of_move(const json_t *status, const json_t *restore,
                              const struct dc_wr_findings *f, struct dc_stop_verdict *ret)
{
    dc_autojson json_t *begun = json_deep_copy(restore);
    dc_autojson json_t *workloads =
        dc_stop_list_candidates(NULL, f->stateful_sets, f->deployments);
    const struct dc_stop stop = {
        .operation = begun, .target = f->workload, .workloads = workloads, .pods = f->pods};

    (void)dc_json_put(begun, "status", json_pack("O", status));
    dc_stop_add_foreign_workloads(status, workloads);
    dc_stop_check_pods(&stop, &(struct dc_swap){.old_claims = f->claims}, ret);
    /* Without a time, a pod that is merely slow does not count as failing yet. */
    dc_check_replicas(&stop, 0, ret);
}

static bool check_old_claim(const struct move_preparation *m, const json_t *claim)
{
    const json_t *pv = dc_wr_find_volume_of(m->f, dc_name(claim)), *node;
    bool is_reachable = !m->f->nodes;
    size_t i;

    json_array_foreach (m->f->nodes, i, node)
        is_reachable |= !dc_node_is_down(node) && dc_volume_fits_node(pv, node);
    if (!dc_json_text_is(claim, "status.phase", "Bound"))
        return dc_ws_refuse(m->refusal, "CannotMove", "PVC %s has no volume to move",
                            dc_name(claim));
    if (dc_find_owner(claim, "Pod"))
        return dc_ws_refuse(m->refusal, "CannotMove",
                            "PVC %s is an ephemeral volume, which is deleted with its pod",
                            dc_name(claim));
    if (!is_reachable)
        return dc_ws_refuse(
            m->refusal, "NodeNotReady",
            "no Ready node can read PVC %s; repair its node, or restore a backup",
            dc_name(claim));
    return true;
}

/* --- The new PVC --- */

/* A Block volume needs the old capacity, which the driver may have rounded up. */
static bool set_size(const struct move_preparation *m, json_t *volume, const json_t *old)
{
    const json_t *spec = dc_json_at(volume, "claim.spec");
    const bool is_block = dc_json_text_is(spec, "volumeMode", "Block");
    json_t *requests = dc_json_at(spec, "resources.requests");
    json_t *capacity = dc_json_at(old, "status.capacity.storage");
    json_t *size = dc_json_at(m->restore, "spec.move.size");

    if (size)
        (void)json_object_set(requests, "storage", size);
    if (!is_block || dc_json_quantity(requests, "storage") >=
                         dc_json_quantity(old, "status.capacity.storage"))
        return true;
    if (size)
        return dc_ws_refuse(
            m->refusal, "CannotMove",
            "PVC %s is a Block volume, which cannot shrink; request at least %s", dc_name(old),
            json_string_value(capacity));
    (void)json_object_set(volume, "restoreSize", capacity);
    return true;
}

static bool prepare_volume(const struct move_preparation *m, json_t *volume)
{
    const json_t *old = find_named(m->f->claims, get_claim_name(volume));
    const json_t *class = find_class(m, volume);
    json_t *spec = dc_json_at(volume, "claim.spec");
    json_t *modes = dc_json_at(m->restore, "spec.move.accessModes");

    if (!check_old_claim(m, old))
        return false;
    if (m->f->classes && !class)
        return dc_ws_refuse(m->refusal, "CannotMove",
                            "StorageClass \"%s\" does not exist; choose one from: kubectl get "
                            "storageclasses",
                            get_class_name(volume));
    if (class && dc_json_at(m->restore, "spec.move.nodeName") && !lets_pod_choose_node(class))
        return dc_ws_refuse(
            m->refusal, "CannotMove",
            "StorageClass %s chooses the location of its volumes itself; use one "
            "with volumeBindingMode: WaitForFirstConsumer, or specify no node",
            dc_name(class));
    if (!dc_json_text_is(old, "spec.storageClassName", get_class_name(volume))) {
        (void)json_object_del(spec, "volumeAttributesClassName"); /* May be absent. */
        if (dc_claim_selects_volumes(old))
            (void)json_object_del(spec, "selector");
    }
    if (modes)
        (void)json_object_set(spec, "accessModes", modes);
    return set_size(m, volume, old);
}

/* --- The node --- */

/* Without a workload, the tolerations of future pods are unknown, so taints do not count. */
static bool accepts_pods(const json_t *pod_spec, const json_t *node)
{
    return pod_spec ? !dc_placement_check_node(pod_spec, NULL, node) : !dc_node_is_down(node);
}

bool dc_wr_can_reach_volume(const json_t *restore, const json_t *volume, const json_t *pv,
                            const json_t *nodes)
{
    const json_t *pod_spec = dc_json_at(restore, "status.workload.spec.template.spec"), *node;
    const char *chosen = dc_json_str(volume, "nodeName");
    size_t i;

    json_array_foreach (nodes, i, node)
        if ((chosen ? strcmp(chosen, dc_name(node)) == 0 : accepts_pods(pod_spec, node)) &&
            dc_volume_fits_node(pv, node))
            return true;
    return !dc_json_at(pv, "spec.nodeAffinity");
}

/* A provisioner that no node lists is not a CSI driver, and needs none. */
static bool lacks_driver(const struct move_preparation *m, const json_t *class,
                         const json_t *node)
{
    const json_t *each;
    bool is_csi = false;
    size_t i;

    json_array_foreach (m->f->csi_nodes, i, each) {
        if (!dc_json_find(dc_json_at(each, "spec.drivers"), "name",
                          dc_json_text_or_empty(class, "provisioner")))
            continue;
        if (strcmp(dc_name(each), dc_name(node)) == 0)
            return false;
        is_csi = true;
    }
    return is_csi;
}

/*
 * A StatefulSet's pods have the PVCs with their ordinal, and share those in the pod template.
 */
static bool belong_to_same_pod(const struct move_preparation *m, const char *a, const char *b)
{
    const json_t *shared = dc_json_at(m->f->workload, "spec.template.spec.volumes");
    const char *dash = strrchr(a, '-'), *ordinal = dash ? dash : a;

    if (!m->f->workload)
        return false;
    return !dc_json_text_is(m->f->workload, "kind", "StatefulSet") ||
           dc_json_find(shared, "persistentVolumeClaim.claimName", a) ||
           dc_json_find(shared, "persistentVolumeClaim.claimName", b) ||
           dc_ends_with(b, ordinal);
}

static bool has_pod_on(const struct move_preparation *m, const char *claim, const json_t *node)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (m->f->pods, i, pod)
        if (dc_json_text_is(pod, "spec.nodeName", dc_name(node)) &&
            dc_workload_pod_uses_pvc(pod, claim))
            return true;
    return false;
}

/* Counts the PVCs of the same pod, or of the other replicas, that will be used on the node. */
static unsigned count_pvcs_on_node(const struct move_preparation *m, const char *claim,
                                   const json_t *node, bool of_same_pod)
{
    const json_t *name;
    unsigned n = 0;
    size_t i;

    json_array_foreach (m->used, i, name) {
        const char *other = json_string_value(name);
        const json_t *moved = dc_json_find(m->volumes, "claimName", other);

        n += belong_to_same_pod(m, claim, other) == of_same_pod &&
             (moved ? dc_json_text_is(moved, "nodeName", dc_name(node))
                    : has_pod_on(m, other, node));
    }
    return n;
}

static bool violates_anti_affinity(const struct move_preparation *m, const char *claim,
                                   const json_t *node)
{
    const json_t *template = dc_json_at(m->f->workload, "spec.template"), *other;
    size_t i;

    json_array_foreach (m->f->nodes, i, other)
        if (dc_placement_is_repelled(json_object_get(template, "spec"),
                                     dc_namespace(m->restore), node, template, other) &&
            count_pvcs_on_node(m, claim, other, false) > 0)
            return true;
    return false;
}

/* Returns why the pod of this volume cannot run on the node after the move, or NULL. */
static const char *find_obstacle(const struct move_preparation *m, const json_t *volume,
                                 const json_t *node)
{
    const json_t *class = find_class(m, volume), *name;
    const char *claim = get_claim_name(volume);
    size_t i;

    if (!dc_class_allows_node(class, node) || lacks_driver(m, class, node))
        return "the StorageClass is not available there";
    if (!accepts_pods(dc_json_at(m->f->workload, "spec.template.spec"), node))
        return "it is not Ready, is cordoned, or does not match the pod's node selector, "
               "affinity "
               "or tolerations";
    json_array_foreach (m->used, i, name) {
        const char *other = json_string_value(name);

        if (belong_to_same_pod(m, claim, other) &&
            !dc_json_find(m->volumes, "claimName", other) &&
            !dc_volume_fits_node(dc_wr_find_volume_of(m->f, other), node))
            return "it cannot reach the pod's other PVCs; move them too";
    }
    if (violates_anti_affinity(m, claim, node))
        return "the pod's anti-affinity keeps it away from another replica";
    return NULL;
}

/* Appends a preference that counts less than each of those in `rank`. */
static unsigned add_preference(unsigned rank, bool is_met)
{
    return rank + rank + is_met;
}

/*
 * Keeps a pod's volumes together, leaves the pod where it is, and otherwise spreads replicas.
 */
static unsigned rank_node(const struct move_preparation *m, const char *claim,
                          const json_t *node)
{
    const json_t *pod_spec = dc_json_at(m->f->workload, "spec.template.spec");
    unsigned rank = has_pod_on(m, claim, node);

    rank = add_preference(rank, count_pvcs_on_node(m, claim, node, true) > 0);
    rank = add_preference(rank, dc_node_availability(node, pod_spec) == DC_NODE_USABLE);
    rank = add_preference(rank, dc_volume_fits_node(dc_wr_find_volume_of(m->f, claim), node));
    return add_preference(rank, count_pvcs_on_node(m, claim, node, false) == 0);
}

static bool choose_node(const struct move_preparation *m, json_t *volume)
{
    const char *claim = get_claim_name(volume);
    const char *wanted = dc_json_str(m->restore, "spec.move.nodeName");
    const char *obstacle = "it does not exist", *example = wanted ? wanted : "";
    const json_t *node, *best = NULL;
    size_t i;

    json_array_foreach (m->f->nodes, i, node) {
        if (wanted && strcmp(wanted, dc_name(node)) != 0)
            continue;
        example = dc_name(node);
        obstacle = find_obstacle(m, volume, node);
        if (!obstacle && (!best || rank_node(m, claim, node) > rank_node(m, claim, best)))
            best = node;
    }
    if (!best)
        return dc_ws_refuse(m->refusal, "Unschedulable",
                            "PVC %s cannot be used on %snode %s: %s", claim,
                            wanted ? "" : "any node, such as ", example, obstacle);
    if (lets_pod_choose_node(find_class(m, volume)))
        (void)dc_json_put(volume, "nodeName", json_string(dc_name(best)));
    return true;
}

bool dc_wr_prepare_move(json_t *status, const json_t *restore, const struct dc_wr_findings *f,
                        struct dc_ws_refusal *r)
{
    dc_autojson json_t *used = dc_wr_list_target_claims(restore, f->workload, f->claims);
    const struct move_preparation m = {
        status, json_object_get(status, "volumes"), restore, f, used, r};
    json_t *volume;
    size_t i;

    if (f->lacks_fence_policy)
        return dc_ws_refuse(
            r, "CannotMove",
            "the admission policy " DC_WR_FENCE_POLICY " is missing, so a pod "
            "could write during the move; ask an administrator to apply Decant's "
            "manifests again");
    if (dc_workload_is_vm(f->workload) && dc_workload_is_running(f->workload))
        return dc_ws_refuse(r, "TargetRuns",
                            "VirtualMachine %s is running; stop it, or move its disks without "
                            "downtime with KubeVirt's updateVolumesStrategy: Migration",
                            dc_name(f->workload));
    json_array_foreach (m.volumes, i, volume)
        if (!used || !prepare_volume(&m, volume) || (f->nodes && !choose_node(&m, volume)))
            return false;
    dc_stop_add_nodes(status, f->pods);
    (void)dc_json_put(status, "refusesLosses", json_true());
    const char *lost = dc_stop_find_lost_node(status, f->nodes);

    if (!lost)
        return true;
    return dc_ws_refuse(r, "NodeNotReady",
                        "node %s is not Ready, and its pods may still be writing; repair "
                        "the node, or mark it as out of service",
                        lost);
}
