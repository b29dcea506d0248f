// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/unreachable_volumes.c - distinguishes node-local volumes from zonal ones. */
#include "shared/volumes/unreachable_volumes.h"

#include "runtime/storage/traits.h"
#include "shared/volumes/node_selection.h"

/* How long a new node may take to start its CSI plugin and its agent. */
#define NODE_START_S 300

static const json_t *get_terms(const json_t *volume)
{
    return dc_json_at(volume, "spec.nodeAffinity.required.nodeSelectorTerms");
}

static bool is_node_local(struct dc_view *view, const json_t *volume)
{
    return dc_lookup_volume_traits(view, volume, dc_class_of(view, volume)).lifetime ==
           DC_LOST_WITH_NODE;
}

bool dc_volume_has_no_node(struct dc_view *view, const json_t *volume)
{
    const json_t *nodes = get_terms(volume) ? dc_view_all(view, DC_KUBE_NODE) : NULL, *node;
    size_t i;

    json_array_foreach (nodes, i, node)
        if (!dc_node_is_gone(node) && dc_volume_fits_node(volume, node))
            return false;
    return get_terms(volume) != NULL;
}

bool dc_volume_is_lost_with_node(struct dc_view *view, const json_t *volume)
{
    return dc_volume_has_no_node(view, volume) && is_node_local(view, volume);
}

bool dc_volume_awaits_node(struct dc_view *view, const json_t *volume)
{
    if (!get_terms(volume) || is_node_local(view, volume))
        return false;

    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE), *node;
    size_t i;

    json_array_foreach (nodes, i, node)
        if (!dc_node_is_gone(node) && !dc_node_is_down(node) &&
            dc_volume_fits_node(volume, node) &&
            view->wall_ms / 1000 - dc_time_s(node, "metadata.creationTimestamp") > NODE_START_S)
            return false;
    return true;
}
