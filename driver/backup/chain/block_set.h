// SPDX-License-Identifier: Apache-2.0
/*
 * chain/block_set.h - looks up the blocks of an earlier index by checksum, regardless of their
 * position.
 */
#pragma once
#include "chain/index.h"

/* A zeroed set is empty. */
struct dc_block_set {
    struct dc_chain_block *blocks; /* In the order of the index. */
    uint32_t *sorted;              /* Their numbers, sorted by checksum. */
    size_t n;
    bool is_by_content; /* Blocks are identified by `content` instead of `sha256`. */
};

/* Moves the blocks out of an index into a set. The index keeps its objects. */
int dc_block_set_take(struct dc_chain_index *from, struct dc_block_set *ret,
                      struct dc_err *err);
void dc_block_set_done(struct dc_block_set *s);
/* Returns whether block number i has the checksum of `other`. */
bool dc_block_set_has_at(const struct dc_block_set *s, size_t i,
                         const struct dc_chain_block *other);
/*
 * Returns a block with the checksum of `wanted`, or NULL. Among duplicates, prefers the one
 * stored next after `before` (which may be NULL), so that a restore can fetch both in one
 * request.
 */
const struct dc_chain_block *dc_block_set_find(const struct dc_block_set *s,
                                               const struct dc_chain_block *wanted,
                                               const struct dc_chain_block *before);
