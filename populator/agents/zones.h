// SPDX-License-Identifier: Apache-2.0
/*
 * agents/zones.h - what it means for a volume that no node can reach it.
 *
 * A node-local volume is lost. A zonal disk is intact, and is usable again when its zone has a node.
 */
#pragma once
#include "runtime/frame/view.h"

/* Whether the PV has a node affinity that no node in service satisfies. */
bool dc_volume_has_no_node(struct dc_view *view, const json_t *volume);

/* Whether the volume was lost with its nodes. */
bool dc_volume_stranded(struct dc_view *view, const json_t *volume);

/* Whether the volume outlives its nodes, and all of them are gone, down or still starting. */
bool dc_volume_awaits_node(struct dc_view *view, const json_t *volume);
