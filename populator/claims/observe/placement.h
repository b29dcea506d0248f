// SPDX-License-Identifier: Apache-2.0
/*
 * observe/placement.h - spreads over the nodes what no scheduler places: volumes of claims that do not wait for a
 * pod, and fills of volumes that several nodes can reach.
 *
 * A choice counts from the moment at which it is made, so claims that come together see each other. Where volumes
 * are is read from the cluster, so a new controller goes on where the last one has stopped.
 */
#pragma once
#include <stdbool.h>

#include "agents/nodes.h"
#include "base/text/json.h"
#include "observe/observation.h"

/* --- Volumes --- */

/* Count all claims there are, once the caches are complete. */
void dc_placements_load(struct dc_observer *observer, struct dc_view *view);
/* From then on: a claim, hidden or not, has changed or is gone. */
void dc_placements_note(struct dc_observer *observer, struct dc_view *view, const json_t *claim,
                        bool gone);

/*
 * For the claim, which has no node and no hidden claim yet: sets new_node and what goes with it in s->observed.agents, and for a Clone
 * origin.node. needs: what the node must have.
 */
void dc_place_volume(struct dc_view *view, struct dc_entry *e,
                     const struct dc_node_needs *needs, struct dc_observation *s);

/* The same node before it is known what the claim is cloned from, as a cache can be brought to any; "": none suits. Borrowed from the view. */
const char *dc_place_cached(struct dc_view *view, const struct dc_entry *e,
                            const struct dc_node_needs *needs, struct dc_observation *s);

/* --- Fills --- */

/* The node from which the volume is to be filled, while the hidden claim names none; "": none suits. Borrowed from the view. */
const char *dc_place_fill(struct dc_view *view, const struct dc_node_needs *needs,
                          const struct dc_observation *s);
/* Count the fill that the hidden claim names, until it is over. */
void dc_placements_note_fill(const struct dc_observation *s);
