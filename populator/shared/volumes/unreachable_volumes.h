// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/unreachable_volumes.h - classifies volumes that no node can reach.
 *
 * A node-local volume is lost. A zonal disk is intact, and is usable again when its zone has a
 * node.
 */
#pragma once
#include "runtime/frame/view.h"

/* Whether the PV has a node affinity that no node in service satisfies. */
bool dc_volume_has_no_node(struct dc_view *view, const json_t *volume);

/* Returns whether the PV is node-local and its nodes are gone, so that its data is lost. */
bool dc_volume_is_lost_with_node(struct dc_view *view, const json_t *volume);

/*
 * Returns whether the PV is zonal, and all nodes that could reach it are gone, down or still
 * starting.
 */
bool dc_volume_awaits_node(struct dc_view *view, const json_t *volume);
