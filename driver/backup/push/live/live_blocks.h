// SPDX-License-Identifier: Apache-2.0
/*
 * push/live/live_blocks.h - like push/incremental/changed_blocks.h, for a volume that is in use
 * and can therefore be read only once.
 *
 * If a file changes after some of its blocks were sent, they stay in the stream, but are
 * removed from the index.
 */
#pragma once
#include "chain/block_set.h"
#include "push/disk_file.h"
#include "push/incremental/block_checksum.h"
#include "push/live/live_archive.h"

struct dc_live_blocks {
    struct dc_live_archive archive;
    uint64_t unchanged;     /* Compressed bytes skipped as unchanged. */
    bool has_unused_blocks; /* The stream is not the concatenation of the index's blocks. */

    /* --- Private --- */
    struct dc_chain_index *index; /* The index's last object is the one being written. */
    const struct dc_packing *packing;
    struct dc_block_set base;
    struct dc_block_checksum_method method;
    struct dc_block_checksum checksum;
    struct dc_chain_block block;
    size_t pieces_left; /* The current block's pieces that have yet to be compressed. */
    char *compressed;
    struct dc_piece_cursor cursor;
    _Atomic uint64_t bytes_done;
};

/* Like dc_changed_blocks_init(). The index must be empty, or of version 3 or later. */
int dc_live_blocks_init(struct dc_live_blocks *l, const struct dc_disk_file *file,
                        struct dc_chain_index *index, struct dc_table_recorder *table,
                        const struct dc_age_identity *id, const char *spill_dir,
                        struct dc_err *err);
void dc_live_blocks_done(struct dc_live_blocks *l); /* Accepts a zeroed struct. */

struct dc_part_file dc_live_blocks_get_stream(struct dc_live_blocks *l);
/* Returns the progress in archive bytes. arg is a struct dc_live_blocks. Thread-safe. */
uint64_t dc_live_blocks_progress(const void *arg);
