// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/volume_node.h - recognises node-local PVs by their node affinity. */
#pragma once
#include "base/text/json.h"
#include "runtime/names.h"

/*
 * On a ReadOnlyMany or ReadWriteMany PVC: the only node that can use its PV. Most users may not
 * read the PV itself.
 */
#define DC_ANNOTATION_ONLY_NODE DC_PREFIX "only-node"

/* Whether the PV's node affinity lists nodes, rather than zones or other groups of nodes. */
bool dc_volume_selects_nodes_by_name(const json_t *volume);

/*
 * Returns the value for DC_ANNOTATION_ONLY_NODE, borrowed from the PV. Returns NULL if the PVC
 * is meant for one node anyway, or if the PV may be usable on several.
 */
const char *dc_find_only_node(const json_t *claim, const json_t *volume);
