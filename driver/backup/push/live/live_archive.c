// SPDX-License-Identifier: Apache-2.0
/* push/live/live_archive.c - validates each frame, and decides where a block ends. */
#include "push/live/live_archive.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "archive/omitted_items.h"
#include "archive/tar_header.h"
#include "archive/virtual_entry.h"
#include "chain/index.h"
#include "export/remote_disk.h"

/* Larger blocks, which only volumes of about a terabyte have, are kept in a temporary file. */
#define BLOCK_IN_MEMORY (8 * DC_MIB)

int dc_live_archive_init(struct dc_live_archive *a, const struct dc_export_disk *disk,
                         struct dc_table_recorder *table, const char *spill_dir,
                         struct dc_err *err)
{
    /* A quarter of the index is left for files that are added meanwhile. */
    const struct dc_tree_cut_rule rule =
        dc_tree_cut_rule_estimate(disk->size, disk->live_entries, DC_CHAIN_BLOCKS_MAX / 4 * 3);

    *a = (struct dc_live_archive){.rule = rule,
                                  .block = rule.block > BLOCK_IN_MEMORY
                                               ? spool_map_buffer(spill_dir, (size_t)rule.block)
                                               : malloc((size_t)rule.block),
                                  .frames.channel = dc_remote_disk_get_channel(disk->remote),
                                  .table = table,
                                  .lengths = calloc(DC_CHAIN_BLOCKS_MAX, sizeof *a->lengths)};
    return a->block && a->lengths ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "blocks of the files");
}

void dc_live_archive_done(struct dc_live_archive *a)
{
    if (a->rule.block > BLOCK_IN_MEMORY)
        spool_unmap_buffer(a->block, (size_t)a->rule.block);
    else
        free(a->block);
    free(a->lengths);
    dc_frame_reader_done(&a->frames);
    *a = (struct dc_live_archive){0};
}

/* --- Frames --- */

static int fail_invalid_frame(struct dc_err *err)
{
    return dc_fail_invalid_reply("frame", err);
}

static int begin_entry(struct dc_live_archive *a, struct dc_err *err)
{
    struct dc_live_entry e;

    if (a->frames.len != sizeof e)
        return fail_invalid_frame(err);
    memcpy(&e, a->frames.payload, sizeof e);
    const uint64_t header = le64toh(e.header_bytes), size = le64toh(e.size);
    if (header == 0 || header > size || (header | size) % TAR_ENTRY_BLOCK != 0 ||
        size > INT64_MAX - a->size)
        return fail_invalid_frame(err);
    a->entry = (struct dc_tar_member){.start = a->size,
                                      .content = a->size + header,
                                      .end = a->size + size,
                                      .path_hash = le64toh(e.path_hash)};
    a->cut = dc_tree_cut_rule_apply(&a->rule, &a->entry);
    /*
     * A full block is sent at once, so an entry that may be discarded must not fill a shared
     * one.
     */
    if (a->cut == DC_TREE_CUT_NONE && size >= a->rule.block - a->block_len)
        a->cut = DC_TREE_CUT_BEFORE;
    a->state = DC_LIVE_IN_ENTRY;
    return 0;
}

static int commit_entry(struct dc_live_archive *a, struct dc_err *err)
{
    if (a->size != a->entry.end)
        return fail_invalid_frame(err);
    a->state = DC_LIVE_BETWEEN_ENTRIES;
    return dc_table_recorder_add_record(a->table, a->frames.payload, a->frames.len, a->size,
                                        err);
}

static void discard_entry(struct dc_live_archive *a)
{
    const uint64_t received = a->size - a->entry.start;

    if (received > a->block_len)
        a->number = a->first_block;
    a->block_len -= (size_t)DC_MIN(received, a->block_len);
    a->size = a->entry.start;
    a->state = DC_LIVE_BETWEEN_ENTRIES;
}

/* The end marker is added like an entry's data. */
static int begin_end_marker(struct dc_live_archive *a, struct dc_err *err)
{
    static const char end_marker[DC_TAR_END_BYTES];

    if (a->table->record.entries == 0)
        return fail_invalid_frame(err);
    dc_left_out_copy_text(a->frames.payload, a->frames.len, a->left_out);
    a->frames.payload = end_marker;
    a->frames.len = sizeof end_marker;
    a->entry = (struct dc_tar_member){.start = a->size, .end = a->size + sizeof end_marker};
    a->cut = DC_TREE_CUT_NONE;
    a->state = DC_LIVE_ENDING;
    return 0;
}

/* Leaves only the archive's data in the payload. */
static int handle_frame(struct dc_live_archive *a, struct dc_err *err)
{
    const uint32_t type = a->frames.type;
    const bool is_in_entry = a->state == DC_LIVE_IN_ENTRY;
    int rc = 0;

    if (type == DC_LIVE_DATA && is_in_entry && a->frames.len <= a->entry.end - a->size)
        return 0;
    if (type == DC_LIVE_END && !is_in_entry)
        return begin_end_marker(a, err);
    if (type == DC_LIVE_BEGIN && !is_in_entry)
        rc = begin_entry(a, err);
    else if (type == DC_LIVE_COMMIT && is_in_entry)
        rc = commit_entry(a, err);
    else if (type == DC_LIVE_DISCARD && is_in_entry)
        discard_entry(a);
    else
        rc = fail_invalid_frame(err);
    a->frames.len = 0;
    return rc;
}

/* --- Blocks --- */

static bool is_block_complete(const struct dc_live_archive *a)
{
    if (a->block_len == 0)
        return false;
    if (a->block_len == a->rule.block)
        return true;
    if (a->state == DC_LIVE_ENDING)
        return a->size == a->entry.end;
    if (a->state != DC_LIVE_IN_ENTRY || a->cut == DC_TREE_CUT_NONE)
        return false;
    return a->size == a->entry.start ||
           (a->cut == DC_TREE_CUT_AROUND_CONTENT &&
            (a->size == a->entry.content || a->size == a->entry.end));
}

static void add_data(struct dc_live_archive *a)
{
    uint64_t n = DC_MIN(a->frames.len, a->rule.block - a->block_len);

    if (a->size == a->entry.start)
        a->first_block = a->number;
    if (a->cut == DC_TREE_CUT_AROUND_CONTENT && a->size < a->entry.content)
        n = DC_MIN(n, a->entry.content - a->size);
    memcpy(a->block + a->block_len, a->frames.payload, (size_t)n);
    a->frames.payload += n;
    a->frames.len -= (size_t)n;
    a->block_len += (size_t)n;
    a->size += n;
}

static int finish_table(struct dc_live_archive *a, struct dc_err *err)
{
    uint64_t total = 0;

    for (size_t i = 0; i < a->number; i++) {
        dc_table_writer_add_block(a->table->writer, a->lengths[i]);
        total += a->lengths[i];
    }
    if (total != a->size)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the blocks do not add up to the size of the archive");
    a->table->record.size = a->size;
    a->state = DC_LIVE_ENDED;
    return 0;
}

int dc_live_archive_next_block(struct dc_live_archive *a,
                               const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    if (a->block_len > 0)
        a->lengths[a->number++] = (uint32_t)a->block_len;
    a->block_len = 0;
    if (a->state == DC_LIVE_ENDING && a->size == a->entry.end && finish_table(a, err) != 0)
        return -1;
    if (a->state == DC_LIVE_ENDED)
        return 0;
    while (!is_block_complete(a)) {
        if (a->frames.len > 0)
            add_data(a);
        else if (dc_frame_reader_next(&a->frames, watch, err) != 0 || handle_frame(a, err) != 0)
            return -1;
    }
    if (a->number < DC_CHAIN_BLOCKS_MAX)
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "the volume has grown too much while it was read");
}
