// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/worker_affinity.c - restricts a worker pod to nodes that can mount its
 * volumes.
 *
 * The scheduler considers only a PV's node affinity, which network storage lacks. It does not
 * check where the CSI driver runs.
 */
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "kube/object.h"
#include "plan/shared_worker.h"
#include "shared/volumes/node_selection.h"
#include "shared/worker_pod/worker_pod.h"

#define REQUIRED  "requiredDuringSchedulingIgnoredDuringExecution"
#define PREFERRED "preferredDuringSchedulingIgnoredDuringExecution"
/* Labels a worker that mounts a user's block device. The value is the name of the user's PV. */
#define LABEL_DEVICE DC_PREFIX "device"

/* The constraints that a pod's PVCs place on its node. */
struct node_constraints {
    const json_t *volumes[DC_SHARED_WORKER_MAX];
    size_t n;
    bool is_local;        /* At least one PV has a node affinity. */
    const char *selected; /* The node for which a PV was provisioned, or NULL. */
    /* The user's Block PV that the pod mounts through a duplicate PV, or NULL. */
    const char *device;
};

static void collect_node_constraints(struct dc_view *view, const json_t *pod,
                                     struct node_constraints *d)
{
    const json_t *item;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, item) {
        const json_t *claim = dc_view_get(view, DC_KUBE_PVC, dc_namespace(pod),
                                          dc_json_str(item, "persistentVolumeClaim.claimName"));
        const json_t *volume =
            dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));

        if (!volume || d->n == DC_LEN(d->volumes))
            continue;
        d->volumes[d->n++] = volume;
        d->is_local = d->is_local || dc_json_at(volume, "spec.nodeAffinity.required");
        if (!d->selected)
            d->selected = dc_json_annotation(claim, DC_ANNOTATION_SELECTED_NODE);
        if (!d->device && dc_json_text_is(volume, "spec.volumeMode", "Block") &&
            dc_json_at(volume, "spec.csi"))
            d->device = dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF);
    }
}

static bool reaches_all_volumes(const struct node_constraints *d, const json_t *node)
{
    for (size_t i = 0; i < d->n; i++)
        if (!dc_volume_fits_node(d->volumes[i], node))
            return false;
    return true;
}

static bool has_drivers(struct dc_view *view, const struct node_constraints *d,
                        const json_t *node)
{
    for (size_t i = 0; i < d->n; i++)
        if (!dc_node_has_driver(view, dc_name(node),
                                dc_json_text_or_empty(d->volumes[i], "spec.csi.driver")))
            return false;
    return true;
}

static json_t *exclude_node(const char *name)
{
    return json_pack("{ss ss s[s]}", "key", "metadata.name", "operator", "NotIn", "values",
                     name);
}

static json_t *get_node_affinity(json_t *spec)
{
    return dc_json_object_at(dc_json_object_at(spec, "affinity"), "nodeAffinity");
}

/*
 * Adds `fields` to every required node affinity term, since the terms are alternatives. Returns
 * false if a term of the PodTemplate is not an object.
 */
static bool avoid_nodes(json_t *spec, const json_t *fields)
{
    json_t *required = dc_json_object_at(get_node_affinity(spec), REQUIRED);
    json_t *term, *field;
    size_t i, k;

    if (json_array_size(json_object_get(required, "nodeSelectorTerms")) == 0)
        dc_json_append(required, "nodeSelectorTerms", json_object());
    json_array_foreach (json_object_get(required, "nodeSelectorTerms"), i, term)
        json_array_foreach (fields, k, field)
            if (!dc_json_append(term, "matchFields", json_incref(field)))
                return false;
    return true;
}

void dc_worker_avoid_failed_nodes(json_t *pod, json_t *failed_nodes)
{
    const char *key;
    json_t *node;

    json_object_foreach (failed_nodes, key, node)
        if (json_string_length(node) > 0)
            dc_json_append(get_node_affinity(json_object_get(pod, "spec")), PREFERRED,
                           json_pack("{si s{s[o]}}", "weight", 100, "preference", "matchFields",
                                     exclude_node(json_string_value(node))));
}

static bool tolerate_node(json_t *spec, const json_t *node)
{
    const json_t *taint;
    size_t i;

    json_array_foreach (dc_json_at(node, "spec.taints"), i, taint) {
        if (dc_taint_dedicates_node(taint) &&
            !dc_json_append(spec, "tolerations",
                            json_pack("{ss ss ss}", "key", dc_json_str(taint, "key"), "value",
                                      dc_json_text_or_empty(taint, "value"), "effect",
                                      dc_json_str(taint, "effect"))))
            return false;
    }
    return true;
}

/* Lets a worker read a volume from a node that is being retired. Imports wait instead. */
static void tolerate_cordon(json_t *spec)
{
    if (dc_json_find(json_object_get(spec, "volumes"), "name", DC_WORKER_SOURCE_VOLUME))
        dc_json_append(spec, "tolerations",
                       json_pack("{ss ss ss}", "key", "node.kubernetes.io/unschedulable",
                                 "operator", "Exists", "effect", "NoSchedule"));
}

/*
 * Keeps workers that read the same device on different nodes. If two pods on a node use one
 * device through different PVs, one never starts (see device_clone.h).
 */
static bool avoid_other_readers(json_t *pod, const char *device)
{
    json_t *affinity = dc_json_object_at(json_object_get(pod, "spec"), "affinity");
    char value[DC_LABEL_SIZE];

    return dc_json_put(dc_json_at(pod, "metadata.labels"), LABEL_DEVICE,
                       json_string(dc_label_value(device, value))) &&
           dc_json_append(dc_json_object_at(affinity, "podAntiAffinity"), REQUIRED,
                          json_pack("{ss s{s{ss}}}", "topologyKey", "kubernetes.io/hostname",
                                    "labelSelector", "matchLabels", LABEL_DEVICE, value));
}

static bool place_pod(struct dc_view *view, json_t *pod)
{
    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE), *node, *best = NULL;
    json_t *spec = json_object_get(pod, "spec");
    dc_autojson json_t *lacking = json_array();
    struct node_constraints d = {0};
    size_t i, n_reaching = 0;

    collect_node_constraints(view, pod, &d);
    json_array_foreach (nodes, i, node) {
        if (!reaches_all_volumes(&d, node) || !dc_placement_allows(spec, node))
            continue;
        n_reaching++;
        if (!has_drivers(view, &d, node))
            json_array_append_new(lacking, exclude_node(dc_name(node)));
        else if (!best || dc_node_availability(node, spec) < dc_node_availability(best, spec))
            best = node;
    }
    /*
     * Never exclude all nodes: the pod would stay Pending forever, although the CSI plugin may
     * only be restarting.
     */
    if (best && json_array_size(lacking) > 0 && !avoid_nodes(spec, lacking))
        return false;
    if (d.is_local && (n_reaching == 1 || dc_json_bool(best, "spec.unschedulable")))
        tolerate_cordon(spec);
    node = dc_view_get(view, DC_KUBE_NODE, NULL, d.selected);
    /* A probe pod has no volume, and must run even if all nodes are dedicated. */
    if (!node && (d.is_local || d.n == 0))
        node = best;
    return tolerate_node(spec, node) && (!d.device || avoid_other_readers(pod, d.device));
}

bool dc_worker_place(const struct dc_view *view, json_t *pod)
{
    DC_AUTO(dc_view_close) struct dc_view quiet = dc_view_open(view->caches, view->config);

    return place_pod(&quiet, pod);
}

void dc_worker_create(const struct dc_view *view, json_t *pod, struct dc_outcome *out)
{
    dc_autojson json_t *placed = pod;

    dc_create(out, DC_KUBE_POD, dc_worker_place(view, placed) ? dc_steal(placed) : NULL);
}
