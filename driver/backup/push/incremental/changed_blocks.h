// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/changed_blocks.h - streams the compressed blocks of a disk that a backup
 * chain does not have yet.
 *
 * A block is unchanged if the base index has its checksum at any position. The index is rebuilt
 * along the way, and finally describes this disk.
 *
 * Known blocks (see known_blocks.h) are not read at all. Only changed blocks are compressed.
 * One that consists of several pieces is read a second time for that, so that no block has to
 * be held in memory.
 */
#pragma once
#include "chain/block_set.h"
#include "push/disk_file.h"
#include "push/incremental/block_checksum.h"
#include "push/incremental/block_layout.h"
#include "push/incremental/known_blocks.h"
#include "push/table_recorder.h"

struct dc_changed_blocks {
    struct dc_disk_file *file;
    /* The pieces in this stream, each added before it is returned. Zeroed if it has all. */
    struct dc_bit_set stored;
    uint64_t unchanged; /* Compressed bytes skipped as unchanged. */
    struct dc_block_set base;
    struct dc_block_layout layout;
    struct dc_block_checksum_method method;

    /* --- Private --- */
    struct dc_chain_index *index; /* The index's last object is the one being written. */
    struct dc_table_recorder *table;
    struct dc_known_blocks *known; /* NULL if everything is read. */
    size_t next_known;
    struct dc_block_checksum checksum;
    struct dc_piece_queue first_pass, second_pass;
    uint64_t zeros_end; /* The zeros before this piece were taken from `first_pass`. */
    uint64_t next, end; /* The current block's remaining pieces. */
    struct dc_chain_block block;
    /* The only piece of the current block, if the first pass has compressed it. */
    const struct dc_piece *only_piece;
    struct dc_piece_cursor cursor;
    /* In an unencrypted chain of version 2, the checksum of all blocks, and a saved state. */
    struct dc_digest *whole, *whole_before_block;
    _Atomic uint64_t disk_done; /* Disk bytes read so far. Any thread may read this. */
};

/*
 * Continues `index`, or starts a new chain if it has no blocks. file must have a compressed
 * format. file, index and table are borrowed, and the table gets each block. `id` is NULL
 * without encryption.
 */
int dc_changed_blocks_init(struct dc_changed_blocks *c, struct dc_disk_file *file,
                           struct dc_chain_index *index, struct dc_table_recorder *table,
                           const struct dc_age_identity *id,
                           const struct dc_export_cancel_hook *watch, struct dc_err *err);
/* Skips what `known` lists, which is borrowed. Call it before the stream is read. */
void dc_changed_blocks_skip_known(struct dc_changed_blocks *c, struct dc_known_blocks *known);
/* Frees the base's blocks early, once the stream has ended. */
void dc_changed_blocks_free_base(struct dc_changed_blocks *c);
void dc_changed_blocks_done(struct dc_changed_blocks *c); /* Accepts a zeroed struct. */

struct dc_part_file dc_changed_blocks_get_stream(struct dc_changed_blocks *c);
/* Returns the progress in disk bytes. arg is a struct dc_changed_blocks. Thread-safe. */
uint64_t dc_changed_blocks_progress(const void *arg);
/*
 * Once the stream has ended, writes the checksum of all blocks, including the unchanged ones.
 * Leaves ret as it is unless the chain is unencrypted and of version 2.
 */
int dc_changed_blocks_digest(const struct dc_changed_blocks *c, char ret[DC_DIGEST_TEXT],
                             struct dc_err *err);
