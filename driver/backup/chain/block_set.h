// SPDX-License-Identifier: Apache-2.0
/* chain/block_set.h - the blocks of an earlier index, found by their checksum wherever they were. */
#pragma once
#include "chain/index.h"

/* A zeroed one is empty. */
struct dc_block_set {
    struct dc_chain_block *blocks;
    size_t n;
};

/* Takes the blocks of the index, which keeps its objects. */
void dc_block_set_take(struct dc_chain_index *from, struct dc_block_set *ret);
void dc_block_set_done(struct dc_block_set *s);
/*
 * NULL: none has this checksum. Of several, the next behind `before` in its object, so that a reader gets both with one request;
 * before may be NULL.
 */
const struct dc_chain_block *dc_block_set_find(const struct dc_block_set *s,
                                               const uint8_t sha256[DC_SHA256_BYTES],
                                               const struct dc_chain_block *before);
