// SPDX-License-Identifier: Apache-2.0
/*
 * observe/node_tally.h - how many claims of a group each node has, without a look at the claims.
 *
 * It only steers a choice: without memory, a claim is not counted.
 */
#pragma once
#include <stdint.h>

#include "runtime/containers/key_list.h"

#define DC_TALLY_GROUPS 4

/* Those that one claim is in: results of dc_tally_group(), or 0 for none. */
struct dc_tally_groups {
    uint64_t id[DC_TALLY_GROUPS];
};

/* Zero-initialise. */
struct dc_node_tally {
    struct dc_key_list claims, counts;
};

void dc_tally_done(struct dc_node_tally *tally);

/* The group of this kind, namespace and name. Never 0. */
uint64_t dc_tally_group(const char *kind, const char *ns, const char *name);

/* The claim with this UID is on node, and nowhere else. node must not be borrowed from the tally. */
void dc_tally_put(struct dc_node_tally *tally, const char *uid, const char *node,
                  const struct dc_tally_groups *groups);
void dc_tally_remove(struct dc_node_tally *tally, const char *uid);

/* Where it is, until it is put or removed; "": it is not counted. */
const char *dc_tally_node(const struct dc_node_tally *tally, const char *uid);
unsigned dc_tally_count(const struct dc_node_tally *tally, uint64_t group, const char *node);
