// SPDX-License-Identifier: Apache-2.0
/*
 * push/live/live_archive.h - assembles the frames of a reader pod into the blocks of a tar
 * archive, and records its files for the table.
 *
 * The boundaries follow export/tar_block_boundaries.h, so a live backup and an ordinary one can
 * be each other's base. In addition, an entry either begins a block or ends before its block is
 * full. Discarding an entry therefore withdraws whole blocks, or only bytes that are still in
 * memory.
 */
#pragma once
#include "push/live/frame_reader.h"
#include "push/table_recorder.h"

struct dc_live_archive {
    struct dc_tree_cut_rule rule;
    /* The current block. Its number is lower than expected if blocks have been withdrawn. */
    char *block;
    size_t block_len, number;
    uint64_t size; /* The bytes of the archive so far. */
    char left_out[DC_LEFT_OUT_SIZE];

    /* --- Private --- */
    struct dc_frame_reader frames;
    struct dc_table_recorder *table;
    uint32_t *lengths; /* Of the blocks before the current one. */
    enum { DC_LIVE_BETWEEN_ENTRIES, DC_LIVE_IN_ENTRY, DC_LIVE_ENDING, DC_LIVE_ENDED } state;
    struct dc_tar_member entry;
    enum dc_tree_cut cut;
    size_t first_block; /* The block in which the entry's data begins. */
};

/* `disk` must be a live one. It is borrowed, as is the table. */
int dc_live_archive_init(struct dc_live_archive *a, const struct dc_export_disk *disk,
                         struct dc_table_recorder *table, const char *spill_dir,
                         struct dc_err *err);
void dc_live_archive_done(struct dc_live_archive *a); /* Accepts a zeroed struct. */

/*
 * Waits for the next block. After the last one, `block_len` is 0, and the table and `left_out`
 * are complete. Fails with DC_CORRUPT if the frames are invalid.
 */
int dc_live_archive_next_block(struct dc_live_archive *a,
                               const struct dc_export_cancel_hook *watch, struct dc_err *err);
