// SPDX-License-Identifier: Apache-2.0
/* push/live/live_blocks.c - compresses the blocks that the base backup lacks. */
#include "push/live/live_blocks.h"

#include <stdlib.h>

int dc_live_blocks_init(struct dc_live_blocks *l, const struct dc_disk_file *file,
                        struct dc_chain_index *index, struct dc_table_recorder *table,
                        const struct dc_age_identity *id, const char *spill_dir,
                        struct dc_err *err)
{
    *l = (struct dc_live_blocks){.index = index,
                                 .packing = file->disk.packed[file->format].packing,
                                 .checksum.method = &l->method,
                                 .compressed = malloc(DC_PACKING_MAX)};
    if (!l->compressed)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    if (dc_block_set_take(index, &l->base, err) != 0 ||
        (l->base.n == 0 && dc_block_checksum_begin_chain(index, 1, id != NULL, err) != 0) ||
        dc_block_checksum_method_init(&l->method, id, index,
                                      dc_export_format_name(file->format), err) != 0)
        return -1;
    return dc_live_archive_init(&l->archive, &file->disk.disk, table, spill_dir, err);
}

void dc_live_blocks_done(struct dc_live_blocks *l)
{
    dc_live_archive_done(&l->archive);
    dc_block_set_done(&l->base);
    dc_block_checksum_done(&l->checksum);
    dc_block_checksum_method_done(&l->method);
    free(l->compressed);
    *l = (struct dc_live_blocks){0};
}

static size_t count_pieces(const struct dc_live_blocks *l)
{
    return (size_t)(l->archive.rule.block / DC_PACKING_PIECE);
}

/* Gets an uncompressed piece of the current block, with its checksum. */
static int get_piece(const struct dc_live_blocks *l, size_t number, struct dc_piece *ret,
                     struct dc_err *err)
{
    uint64_t bounds[] = {0, l->archive.block_len};
    const struct dc_tree_cuts cuts = {bounds, 1, count_pieces(l)};
    const uint64_t start = dc_tree_cuts_start(&cuts, number);

    *ret = (struct dc_piece){.data = l->archive.block + start,
                             .len = (size_t)(dc_tree_cuts_start(&cuts, number + 1) - start)};
    return dc_piece_compute_checksum(&l->method, ret, err);
}

/* Block 0 always counts as changed, because an object cannot be empty. */
static int skip_if_unchanged(struct dc_live_blocks *l, struct dc_err *err)
{
    struct dc_chain_index *x = l->index;
    const size_t pieces = count_pieces(l);
    struct dc_piece p;

    if (l->base.n == 0 || x->n_blocks == 0)
        return 0;
    for (size_t i = 0; i < pieces; i++)
        if (get_piece(l, i, &p, err) != 0 ||
            dc_block_checksum_add(&l->checksum, &p, false, i + 1 == pieces, &l->block, err) !=
                0)
            return -1;
    const struct dc_chain_block *found =
        dc_block_set_find(&l->base, &l->block, &x->blocks[x->n_blocks - 1]);
    if (!found)
        return 0;
    l->unchanged += found->len;
    l->pieces_left = 0;
    return dc_chain_set_block(x, x->n_blocks, found, err);
}

static void withdraw_blocks(struct dc_live_blocks *l, size_t first)
{
    struct dc_chain_index *x = l->index;

    while (x->n_blocks > first) {
        const struct dc_chain_block *b = &x->blocks[--x->n_blocks];

        if (b->object == x->n_objects - 1)
            l->has_unused_blocks = true;
        else
            l->unchanged -= b->len;
    }
}

/* At the end of the archive, no pieces are left. */
static int find_changed_block(struct dc_live_blocks *l,
                              const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    const unsigned own = l->index->n_objects - 1;

    while (l->pieces_left == 0) {
        if (dc_live_archive_next_block(&l->archive, watch, err) != 0)
            return -1;
        if (l->archive.block_len == 0) {
            dc_block_set_done(&l->base);
            return 0;
        }
        withdraw_blocks(l, l->archive.number);
        l->bytes_done = DC_MAX(l->bytes_done, l->archive.size);
        l->block = (struct dc_chain_block){.object = own, .off = l->index->objects[own].size};
        l->pieces_left = count_pieces(l);
        if (skip_if_unchanged(l, err) != 0)
            return -1;
    }
    return 0;
}

static int compress_next_piece(struct dc_live_blocks *l, struct dc_err *err)
{
    const size_t number = count_pieces(l) - l->pieces_left--;
    struct dc_piece p;

    if (get_piece(l, number, &p, err) != 0 ||
        l->packing->pack(p.data, p.len, l->compressed, &p.len, err) != 0)
        return -1;
    p.data = l->compressed;
    if (dc_block_checksum_add(&l->checksum, &p, true, l->pieces_left == 0, &l->block, err) != 0)
        return -1;
    dc_piece_cursor_set(&l->cursor, &p, number);
    l->block.len += (uint32_t)p.len;
    if (l->pieces_left > 0)
        return 0;
    l->index->objects[l->block.object].size += l->block.len;
    return dc_chain_set_block(l->index, l->index->n_blocks, &l->block, err);
}

static int read_stream(void *arg, const struct dc_export_cancel_hook *watch, void *to,
                       size_t cap, size_t *ret, struct dc_err *err)
{
    struct dc_live_blocks *l = arg;

    if (l->cursor.left == 0 && (find_changed_block(l, watch, err) != 0 ||
                                (l->pieces_left > 0 && compress_next_piece(l, err) != 0)))
        return -1;
    *ret = dc_piece_cursor_read(&l->cursor, to, cap);
    return 0;
}

static struct dc_file_position get_position(const void *arg)
{
    return ((const struct dc_live_blocks *)arg)->cursor.position;
}

uint64_t dc_live_blocks_progress(const void *arg)
{
    return ((const struct dc_live_blocks *)arg)->bytes_done;
}

struct dc_part_file dc_live_blocks_get_stream(struct dc_live_blocks *l)
{
    return (struct dc_part_file){.read = read_stream,
                                 .get_progress = dc_live_blocks_progress,
                                 .arg = l,
                                 .get_position = get_position};
}
