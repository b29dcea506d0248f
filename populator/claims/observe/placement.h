// SPDX-License-Identifier: Apache-2.0
/*
 * observe/placement.h - chooses nodes where the scheduler does not: for the volumes of PVCs
 * that do not wait for a pod, and for fills of volumes that several nodes can reach.
 *
 * Each choice is counted immediately, so concurrent PVCs are spread too. A restarted controller
 * rebuilds the counts from the API objects.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "observe/observation.h"
#include "shared/volumes/node_selection.h"

/* --- Volumes --- */

/* Counts all existing PVCs. Call it once, after the watch caches have synced. */
void dc_placements_load(struct dc_observer *observer, struct dc_view *view);
/* Updates the counts after any PVC has changed or been deleted. */
void dc_placements_update(struct dc_observer *observer, struct dc_view *view,
                          const json_t *claim, bool gone);

/*
 * Chooses a node that meets `needs` for a PVC without a selected node or temporary PVC. Sets
 * `new_node` and the related fields in `s->observed.agents`, and `origin.node` for a Clone.
 */
void dc_place_volume(struct dc_view *view, struct dc_entry *e,
                     const struct dc_node_requirements *needs, struct dc_observation *s);

/*
 * Chooses a node for a PVC that uses the cache, ignoring where the cached volume is. Returns ""
 * if none is suitable. The view owns the string.
 */
const char *dc_place_cached(struct dc_view *view, const struct dc_entry *e,
                            const struct dc_node_requirements *needs, struct dc_observation *s);

/* --- Fills --- */

/*
 * Chooses the node that writes a volume. Returns "" if none is suitable. The view owns the
 * string.
 */
const char *dc_place_fill(struct dc_view *view, const struct dc_node_requirements *needs,
                          const struct dc_observation *s);
/* Counts the PVC's fill on its recorded node, or stops counting it once it has ended. */
void dc_placements_update_fill(const struct dc_observation *s);
