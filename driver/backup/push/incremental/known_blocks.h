// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/known_blocks.h - the blocks that a push expects to find in its base, because
 * timestamps or changed block tracking show no change.
 *
 * Their index entries are copied. Those whose turn it is are also read, and must then have the
 * checksum of the base.
 */
#pragma once
#include "chain/block_set.h"
#include "push/bit_set.h"

struct dc_known_block {
    uint64_t first, end; /* Its pieces. */
    uint32_t bytes;
    uint32_t base; /* Its number in the base index. */
    bool is_reread;
};

/* A zeroed struct knows nothing. */
struct dc_known_blocks {
    struct dc_known_block *blocks; /* In order. The first block of a backup is never known. */
    size_t n;
    struct dc_bit_set
        needed; /* All pieces but those of the known blocks that are not reread. */
    /*
     * Unchanged pieces of a device's merged zeros. Those whose turn it is are in the second
     * set.
     */
    struct dc_bit_set zeros, reread_zeros;
    uint64_t skipped_bytes;
    bool has_mismatch;

    /* --- Private --- */
    const struct dc_block_set *base;
    uint32_t turn;
    uint64_t pieces, needed_end;
};

/* `base` is borrowed. Add the blocks, and then finish. */
int dc_known_blocks_init(struct dc_known_blocks *k, const struct dc_block_set *base,
                         uint64_t pieces, uint32_t turn, struct dc_err *err);
void dc_known_blocks_done(struct dc_known_blocks *k);

/* Blocks must come in order, and each of the base's at most once. Sets b.is_reread itself. */
void dc_known_blocks_add(struct dc_known_blocks *k, struct dc_known_block b);
void dc_known_blocks_add_zeros(struct dc_known_blocks *k, uint64_t piece);
void dc_known_blocks_finish(struct dc_known_blocks *k);
/* Forgets all but the first n blocks, apart from `needed`. */
void dc_known_blocks_truncate(struct dc_known_blocks *k, size_t n);

/* Records that data differs from the base although it seemed unchanged. Returns -1. */
int dc_known_blocks_fail_mismatch(struct dc_known_blocks *k, struct dc_err *err);
