// SPDX-License-Identifier: Apache-2.0
/*
 * observe/node_tally.h - counts the PVCs of each group on each node, without scanning all PVCs.
 */
#pragma once
#include <stdint.h>

#include "runtime/containers/key_list.h"

#define DC_TALLY_GROUPS 4

/* The groups that one PVC belongs to. Each is a result of dc_tally_group(), or 0. */
struct dc_tally_groups {
    uint64_t id[DC_TALLY_GROUPS];
};

/* Initialise this struct with zeros. */
struct dc_node_tally {
    struct dc_key_list claims, counts;
};

void dc_tally_done(struct dc_node_tally *tally);

/* Returns a nonzero ID for the group with this kind, namespace and name. */
uint64_t dc_tally_group(const char *kind, const char *ns, const char *name);

/*
 * Counts the PVC on `node`, replacing any earlier record. `node` must not point into the tally.
 */
void dc_tally_put(struct dc_node_tally *tally, const char *uid, const char *node,
                  const struct dc_tally_groups *groups);
void dc_tally_remove(struct dc_node_tally *tally, const char *uid);

/*
 * Returns the PVC's node, or "" if it is not counted. The string is valid until the PVC is
 * moved or removed.
 */
const char *dc_tally_node(const struct dc_node_tally *tally, const char *uid);
unsigned dc_tally_count(const struct dc_node_tally *tally, uint64_t group, const char *node);
