// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/block_layout.h - divides a disk's pieces into the blocks of a backup chain.
 *
 * Small blocks make incremental backups small, but each costs a line in every index, which has
 * room for DC_CHAIN_BLOCKS_MAX. So the block size depends on how much data the disk contains,
 * and adjacent blocks of zeros are merged. If the data outgrows the index before the next full
 * backup, the end of the disk gets larger blocks.
 *
 * All sizes are in pieces, and are powers of two so that boundaries survive when a disk grows.
 */
#pragma once
#include "export/exported_file.h"

struct dc_block_layout {
    uint64_t pieces;
    uint64_t size;          /* The size of an ordinary block. */
    uint64_t overflow_size; /* The size of a block when the index is nearly full. */
    /* Zeros are merged up to multiples of this size. 0 if they are not merged. */
    uint64_t zeros_size;
};

/* Chooses the size of an ordinary block for a new chain. May read samples of the disk. */
int dc_block_layout_choose_size(const struct dc_exported_disk *disk, uint64_t pieces,
                                const struct dc_export_cancel_hook *watch, uint64_t *ret,
                                struct dc_err *err);
/*
 * `size` is the chain's block size, or 0 for the equal blocks of an index of version 2. It is
 * ignored for a file tree that has its own boundaries. Fails with DC_UNSUPPORTED if the disk is
 * too large.
 */
int dc_block_layout_init(struct dc_block_layout *l, const struct dc_tree_cuts *cuts,
                         uint64_t pieces, uint64_t size, struct dc_err *err);

/* Returns how far zeros that begin at piece `first` may be merged. */
uint64_t dc_block_layout_limit_zeros(const struct dc_block_layout *l, uint64_t first);
/*
 * Returns the end of block `number`, which begins at piece `first`. The pieces before
 * `zeros_end`, which must not exceed their limit, are known to be zeros.
 */
uint64_t dc_block_layout_find_end(const struct dc_block_layout *l, size_t number,
                                  uint64_t first, uint64_t zeros_end);
