// SPDX-License-Identifier: Apache-2.0
/*
 * push/changed_blocks.c - see changed_blocks.h.
 *
 * A block that turns out to differ is compressed a second time, so that none has to be kept in memory.
 */
#include "push/changed_blocks.h"

#include <string.h>

#include "base/num.h"

int dc_changed_blocks_init(struct dc_changed_blocks *c, struct dc_disk_file *file,
                           struct dc_chain_index *index, struct dc_err *err)
{
    *c = (struct dc_changed_blocks){.file = file,
                                    .index = index,
                                    .pieces = dc_exported_pieces(&file->disk, file->format),
                                    .block_pieces = 1};
    /* Powers of two: a disk that grows a little keeps its blocks. */
    while (c->block_pieces * DC_CHAIN_BLOCKS_MAX < c->pieces)
        c->block_pieces *= 2;
    if (c->block_pieces * DC_PACKING_MAX > UINT32_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0, "a chain is for disks of up to 512 TiB");
    struct dc_digest **digests[] = {&c->of_block, &c->of_disk, &c->trial};
    for (size_t i = 0; i < DC_LEN(digests); i++)
        if (dc_digest_new("sha256", digests[i], err) != 0)
            return -1;
    return 0;
}

void dc_changed_blocks_done(struct dc_changed_blocks *c)
{
    dc_digest_free(c->of_block);
    dc_digest_free(c->of_disk);
    dc_digest_free(c->trial);
    *c = (struct dc_changed_blocks){0};
}

uint64_t dc_changed_blocks_disk(const void *arg)
{
    const struct dc_changed_blocks *c = arg;

    return c->disk_done;
}

int dc_changed_blocks_digest(const struct dc_changed_blocks *c, char ret[DC_DIGEST_TEXT],
                             struct dc_err *err)
{
    return dc_digest_finish(c->of_disk, ret, err);
}

/* Into the buffer of the file, the checksum of the block, and whole. */
static int pack_piece(struct dc_changed_blocks *c, uint64_t piece, struct dc_digest *whole,
                      size_t *ret, struct dc_err *err)
{
    struct dc_disk_file *f = c->file;

    if (dc_exported_read_piece(&f->disk, f->format, piece, f->piece, ret, err) != 0 ||
        dc_digest_add(c->of_block, f->piece, *ret, err) != 0)
        return -1;
    return dc_digest_add(whole, f->piece, *ret, err);
}

/* Length and checksum of what was packed since the last time. */
static int measure_block(struct dc_changed_blocks *c, struct dc_chain_block *ret,
                         struct dc_err *err)
{
    ret->len = (uint32_t)dc_digest_bytes(c->of_block);
    return dc_sha256_take(c->of_block, ret->sha256, err);
}

static void end_block(struct dc_changed_blocks *c)
{
    c->block++;
    c->next = c->end;
    c->disk_done = DC_MIN(c->end * DC_PACKING_PIECE, c->file->disk.disk.size);
}

static int skip_if_unchanged(struct dc_changed_blocks *c, const struct dc_export_watch *watch,
                             struct dc_err *err)
{
    struct dc_chain_block is;
    size_t len;

    dc_digest_copy(c->trial, c->of_disk);
    for (uint64_t piece = c->next; piece < c->end; piece++) {
        if (dc_export_watch_check(watch, err) != 0 ||
            pack_piece(c, piece, c->trial, &len, err) != 0)
            return -1;
    }
    if (measure_block(c, &is, err) != 0)
        return -1;
    if (memcmp(is.sha256, c->index->blocks[c->block].sha256, sizeof is.sha256) != 0)
        return 0;
    dc_digest_copy(c->of_disk, c->trial);
    c->unchanged += is.len;
    end_block(c);
    return 0;
}

/* The first block counts as changed, as an object cannot be empty. At the end of the disk, next stays end. */
static int find_changed_block(struct dc_changed_blocks *c, const struct dc_export_watch *watch,
                              struct dc_err *err)
{
    while (c->next == c->end && c->end < c->pieces) {
        c->end = DC_MIN(c->end + c->block_pieces, c->pieces);
        if (c->block > 0 && c->block < c->index->n_blocks &&
            skip_if_unchanged(c, watch, err) != 0)
            return -1;
    }
    return 0;
}

static int read_changed_piece(struct dc_changed_blocks *c, struct dc_err *err)
{
    struct dc_chain_block block = {.object = c->index->n_objects - 1};
    struct dc_chain_object *own = &c->index->objects[block.object];

    if (pack_piece(c, c->next++, c->of_disk, &c->file->piece_len, err) != 0)
        return -1;
    if (c->next < c->end)
        return 0;
    block.off = own->size;
    if (measure_block(c, &block, err) != 0 ||
        dc_chain_set_block(c->index, c->block, &block, err) != 0)
        return -1;
    own->size += block.len;
    end_block(c);
    return 0;
}

int dc_changed_blocks_read(void *arg, const struct dc_export_watch *watch, void *to, size_t cap,
                           size_t *ret, struct dc_err *err)
{
    struct dc_changed_blocks *c = arg;
    struct dc_disk_file *f = c->file;

    if (f->piece_used == f->piece_len) {
        f->piece_used = f->piece_len = 0;
        if (find_changed_block(c, watch, err) != 0 ||
            (c->next < c->end && read_changed_piece(c, err) != 0))
            return -1;
    }
    *ret = DC_MIN(cap, f->piece_len - f->piece_used);
    memcpy(to, f->piece + f->piece_used, *ret);
    f->piece_used += *ret;
    if (*ret > 0)
        return 0;
    c->index->n_blocks = c->block; /* the disk may have been longer */
    return dc_export_disk_check(&f->disk.disk, err);
}
