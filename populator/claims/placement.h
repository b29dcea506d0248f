// SPDX-License-Identifier: Apache-2.0
/*
 * claims/placement.h - spreads over the nodes what no scheduler places: volumes of claims that do not wait for a
 * pod, and fills of volumes that several nodes can reach.
 *
 * A choice counts from the moment at which it is made, so claims that come together see each other. Where volumes
 * are is read from the cluster, so a new controller goes on where the last one has stopped.
 */
#pragma once
#include <stdbool.h>

#include "base/json.h"
#include "claims/node_tally.h"

struct dc_caches;
struct dc_entry;
struct dc_node_needs;
struct dc_observation;

/* Zero-initialise. */
struct dc_placements {
    struct dc_node_tally volumes, fills; /* by the UID of U */
    char last_fill[256];                 /* the node that was chosen for one */
};

void dc_placements_done(struct dc_placements *all);

/* --- Volumes --- */

/* Count all claims there are, once the caches are complete. */
void dc_placements_load(const struct dc_caches *caches, const char *volumes_ns);
/* From then on: a claim, hidden or not, has changed or is gone. */
void dc_placements_note(const struct dc_caches *caches, const char *volumes_ns,
                        const json_t *claim, bool gone);

/*
 * For U, which has no node and no P yet: sets new_node and what goes with it in s->observed.agents, and for a Clone
 * origin.node. needs: what the node must have.
 */
void dc_place_volume(const struct dc_caches *caches, struct dc_entry *e,
                     const struct dc_node_needs *needs, struct dc_observation *s);

/* --- Fills --- */

/* The node from which V is to be filled, while P names none; "": none suits. Borrowed from the caches. */
const char *dc_place_fill(const struct dc_caches *caches, const struct dc_node_needs *needs,
                          const struct dc_observation *s);
/* Count the fill that P names, until it is over. */
void dc_placements_note_fill(const struct dc_caches *caches, const struct dc_observation *s);
