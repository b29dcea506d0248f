// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/changed_blocks.c - streams the blocks of a disk that a backup chain does not
 * have yet.
 */
#include "push/incremental/changed_blocks.h"

#include "base/num.h"
#include "decant/cleanup.h"

/* --- On the compressors' threads --- */

static int compute_checksum(const void *arg, struct dc_piece *p, bool *compresses,
                            struct dc_err *err)
{
    const struct dc_changed_blocks *c = arg;

    *compresses = true;
    return dc_piece_compute_checksum(&c->method, p, err);
}

/* Lets a piece be compressed only if it is a whole block that the base lacks. */
static int compare_with_base(const void *arg, struct dc_piece *p, bool *compresses,
                             struct dc_err *err)
{
    const struct dc_changed_blocks *c = arg;
    DC_AUTO(dc_block_checksum_done) struct dc_block_checksum checksum = {.method = &c->method};
    struct dc_chain_block block = {0};

    *compresses = false;
    if (dc_piece_compute_checksum(&c->method, p, err) != 0)
        return -1;
    if (c->layout.size > 1)
        return 0;
    if (dc_block_checksum_add(&checksum, p, false, true, &block, err) != 0)
        return -1;
    *compresses = !dc_block_set_find(&c->base, &block, NULL);
    return 0;
}

/* --- Setting up --- */

static int start_new_chain(struct dc_changed_blocks *c, uint64_t pieces, bool is_encrypted,
                           const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    uint64_t size;

    if (dc_block_layout_choose_size(&c->file->disk, pieces, watch, &size, err) != 0)
        return -1;
    return dc_block_checksum_begin_chain(c->index, size, is_encrypted, err);
}

static void start_queues(struct dc_changed_blocks *c)
{
    struct dc_compressors *compressors = c->file->compressors;

    c->second_pass = (struct dc_piece_queue){
        .compressors = compressors,
        .n_slots = dc_compressors_count_slots(compressors),
        .inspect = compute_checksum,
        .arg = c,
        .wants_sha256 = c->layout.size == 1 && c->method.kind != DC_BLOCKS_ENCRYPTED};
    c->first_pass = c->second_pass;
    /* Version 2 compares compressed data unless it is encrypted. */
    if (c->base.n > 0 && c->method.kind != DC_BLOCKS_UNENCRYPTED_V2)
        c->first_pass.inspect = compare_with_base;
    dc_piece_queue_start(&c->first_pass, 0, c->layout.pieces);
}

int dc_changed_blocks_init(struct dc_changed_blocks *c, struct dc_disk_file *file,
                           struct dc_chain_index *index, struct dc_table_recorder *table,
                           const struct dc_age_identity *id,
                           const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    struct dc_tree_cuts *cuts = &file->disk.cuts;
    struct dc_tree_reader *tree = file->disk.disk.tree;

    *c = (struct dc_changed_blocks){
        .file = file, .index = index, .table = table, .checksum.method = &c->method};
    if (tree && tree->ops->cut(tree, DC_CHAIN_BLOCKS_MAX, cuts, err) != 0)
        return -1;
    const uint64_t pieces = dc_exported_piece_count(&file->disk, file->format);
    if (dc_block_set_take(index, &c->base, err) != 0 ||
        (c->base.n > 0 ? dc_bit_set_init(&c->stored, pieces, err)
                       : start_new_chain(c, pieces, id != NULL, watch, err)) != 0 ||
        dc_block_layout_init(&c->layout, cuts, pieces, index->block_bytes / DC_PACKING_PIECE,
                             err) != 0 ||
        dc_block_checksum_method_init(&c->method, id, index,
                                      dc_export_format_name(file->format), err) != 0)
        return -1;
    if (c->method.kind == DC_BLOCKS_UNENCRYPTED_V2 &&
        (dc_digest_new("sha256", &c->whole, err) != 0 ||
         dc_digest_new("sha256", &c->whole_before_block, err) != 0))
        return -1;
    start_queues(c);
    return 0;
}

void dc_changed_blocks_skip_known(struct dc_changed_blocks *c, struct dc_known_blocks *known)
{
    c->known = known;
    c->first_pass.only = &known->needed;
    if (c->layout.size > 1) /* Nearly every block that is read then needs a second pass. */
        dc_export_disk_expect_rereads(&c->file->disk.disk);
    dc_compressors_set_zeros(c->file->compressors, &known->zeros);
}

void dc_changed_blocks_free_base(struct dc_changed_blocks *c)
{
    dc_block_set_done(&c->base);
}

void dc_changed_blocks_done(struct dc_changed_blocks *c)
{
    dc_piece_queue_done(&c->first_pass);
    dc_piece_queue_done(&c->second_pass);
    dc_bit_set_done(&c->stored);
    dc_block_set_done(&c->base);
    dc_block_checksum_done(&c->checksum);
    dc_block_checksum_method_done(&c->method);
    dc_digest_free(c->whole);
    dc_digest_free(c->whole_before_block);
    *c = (struct dc_changed_blocks){0};
}

/* --- Blocks --- */

/* Takes a piece of the current block from a queue, unless it is already known to be zeros. */
static int take_piece(struct dc_changed_blocks *c, struct dc_piece_queue *from, uint64_t number,
                      const struct dc_piece **ret, struct dc_err *err)
{
    *ret = dc_compressors_get_zeros(c->file->compressors);
    if (number >= c->zeros_end && dc_piece_queue_take(from, ret, err) != 0)
        return -1;
    if (c->known && !(*ret)->is_zero && dc_bit_set_has(&c->known->reread_zeros, number))
        return dc_known_blocks_fail_mismatch(c->known, err);
    /* A large block can take a while, and its second pass must not count as going back. */
    c->disk_done = DC_MAX(c->disk_done, dc_exported_piece_start(&c->file->disk, number + 1));
    return 0;
}

static int add_to_checksums(struct dc_changed_blocks *c, const struct dc_piece *p,
                            bool is_stored, bool is_last, struct dc_err *err)
{
    if (c->whole && dc_digest_add(c->whole, p->data, p->len, err) != 0)
        return -1;
    return dc_block_checksum_add(&c->checksum, p, is_stored, is_last, &c->block, err);
}

/* Returns the first known block that has not been passed yet, or NULL. */
static const struct dc_known_block *get_next_known(const struct dc_changed_blocks *c)
{
    return c->known && c->next_known < c->known->n ? &c->known->blocks[c->next_known] : NULL;
}

/* Takes the zeros that may be merged into the next block, in steps that can be interrupted. */
static int take_zeros(struct dc_changed_blocks *c, const struct dc_export_cancel_hook *watch,
                      struct dc_err *err)
{
    enum { STEP = 64 };
    const struct dc_known_block *known = get_next_known(c);
    const uint64_t limit = DC_MIN(dc_block_layout_limit_zeros(&c->layout, c->next),
                                  known ? known->first : UINT64_MAX);

    c->zeros_end = DC_MAX(c->zeros_end, c->next);
    for (uint64_t until = c->zeros_end; c->zeros_end == until && until < limit;) {
        until = DC_MIN(until + STEP, limit);
        if (dc_export_check_cancelled(watch, err) != 0 ||
            dc_piece_queue_take_zeros(&c->first_pass, until, &c->zeros_end, err) != 0)
            return -1;
    }
    return 0;
}

/* Prepares to store the block whose first pass has ended with the piece `last`. */
static void repeat_block(struct dc_changed_blocks *c, const struct dc_piece *last)
{
    if (c->whole)
        dc_digest_copy(c->whole, c->whole_before_block);
    dc_bit_set_add(&c->stored, c->next, c->end);
    if (c->end - c->next == 1 && last->is_compressed)
        c->only_piece = last;
    else
        dc_piece_queue_start(&c->second_pass, DC_MAX(c->next, c->zeros_end), c->end);
}

static int end_block(struct dc_changed_blocks *c, const struct dc_chain_block *block,
                     const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    if (dc_chain_set_block(c->index, c->index->n_blocks, block, err) != 0)
        return -1;
    return dc_table_recorder_end_block(
        c->table, dc_exported_piece_start(&c->file->disk, c->end), watch, err);
}

static int reuse_block(struct dc_changed_blocks *c, const struct dc_chain_block *block,
                       const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    c->unchanged += block->len;
    c->next = c->end;
    c->disk_done = dc_exported_piece_start(&c->file->disk, c->end);
    return end_block(c, block, watch, err);
}

/*
 * Returns the known block that the current one is, or NULL. Blocks get other boundaries only if
 * the index is nearly full. The rest of the disk is then read.
 */
static const struct dc_known_block *take_known(struct dc_changed_blocks *c)
{
    const struct dc_known_block *known = get_next_known(c);

    if (!known || known->first >= c->end)
        return NULL;
    if (known->first == c->next && known->end == c->end) {
        c->next_known++;
        return known;
    }
    dc_known_blocks_truncate(c->known, c->next_known);
    c->first_pass.only = NULL;
    dc_piece_queue_start(&c->first_pass, DC_MAX(c->next, c->zeros_end), c->layout.pieces);
    return NULL;
}

/* Block 0 always counts as changed, because an object cannot be empty. */
static int skip_if_unchanged(struct dc_changed_blocks *c,
                             const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    struct dc_chain_index *x = c->index;
    const struct dc_piece *p = NULL;
    const struct dc_known_block *known = take_known(c);
    uint64_t number = c->next;

    if (known && !known->is_reread)
        return reuse_block(c, &c->base.blocks[known->base], watch, err);
    if (c->whole)
        dc_digest_copy(c->whole_before_block, c->whole);
    do {
        if ((number >= c->zeros_end && dc_export_check_cancelled(watch, err) != 0) ||
            take_piece(c, &c->first_pass, number, &p, err) != 0 ||
            add_to_checksums(c, p, false, number + 1 == c->end, err) != 0)
            return -1;
    } while (++number < c->end);
    if (known && !dc_block_set_has_at(&c->base, known->base, &c->block))
        return dc_known_blocks_fail_mismatch(c->known, err);
    const struct dc_chain_block *found =
        x->n_blocks > 0 ? dc_block_set_find(&c->base, &c->block, &x->blocks[x->n_blocks - 1])
                        : NULL;
    if (found)
        return reuse_block(c, found, watch, err);
    repeat_block(c, p);
    return 0;
}

/* Skips to the next changed block. At the end of the disk, c->next equals c->end. */
static int find_changed_block(struct dc_changed_blocks *c,
                              const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    while (c->next == c->end && c->end < c->layout.pieces) {
        const unsigned own = c->index->n_objects - 1;

        c->block = (struct dc_chain_block){.object = own, .off = c->index->objects[own].size};
        if (take_zeros(c, watch, err) != 0)
            return -1;
        c->end =
            dc_block_layout_find_end(&c->layout, c->index->n_blocks, c->next, c->zeros_end);
        if (c->base.n > 0 && skip_if_unchanged(c, watch, err) != 0)
            return -1;
    }
    return 0;
}

/* Points the cursor at the next piece of a changed block. */
static int read_changed_piece(struct dc_changed_blocks *c,
                              const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    struct dc_piece_queue *from = c->base.n > 0 ? &c->second_pass : &c->first_pass;
    const struct dc_piece *p = dc_steal(c->only_piece);

    if ((!p && take_piece(c, from, c->next, &p, err) != 0) ||
        add_to_checksums(c, p, true, c->next + 1 == c->end, err) != 0)
        return -1;
    dc_piece_cursor_set(&c->cursor, p, c->next++);
    c->block.len += (uint32_t)p->len;
    if (c->next < c->end)
        return 0;
    c->index->objects[c->block.object].size += c->block.len;
    return end_block(c, &c->block, watch, err);
}

/* --- The stream --- */

static int read_stream(void *arg, const struct dc_export_cancel_hook *watch, void *to,
                       size_t cap, size_t *ret, struct dc_err *err)
{
    struct dc_changed_blocks *c = arg;

    if (c->cursor.left == 0 && (find_changed_block(c, watch, err) != 0 ||
                                (c->next < c->end && read_changed_piece(c, watch, err) != 0)))
        return -1;
    *ret = dc_piece_cursor_read(&c->cursor, to, cap);
    return *ret > 0 ? 0 : dc_export_disk_check_unchanged(&c->file->disk.disk, err);
}

static struct dc_file_position get_position(const void *arg)
{
    const struct dc_changed_blocks *c = arg;

    return c->cursor.position;
}

uint64_t dc_changed_blocks_progress(const void *arg)
{
    const struct dc_changed_blocks *c = arg;

    return c->disk_done;
}

struct dc_part_file dc_changed_blocks_get_stream(struct dc_changed_blocks *c)
{
    return (struct dc_part_file){.read = read_stream,
                                 .get_progress = dc_changed_blocks_progress,
                                 .arg = c,
                                 .get_position = get_position};
}

int dc_changed_blocks_digest(const struct dc_changed_blocks *c, char ret[DC_DIGEST_TEXT],
                             struct dc_err *err)
{
    return c->whole ? dc_digest_finish(c->whole, ret, err) : 0;
}
