// SPDX-License-Identifier: Apache-2.0
/* compare/stretch_plan.c - merges the entries of a table with the blocks of its index. */
#include "compare/stretch_plan.h"

#include <stdlib.h>
#include <string.h>

#include "compare/differences.h"
#include "decant/cleanup.h"

struct planner {
    struct dc_stretch_plan *plan;
    struct dc_key_builder *keys;
    struct dc_key_builder stretch_keys; /* Receives the entries of the current stretch. */
    bool may_skip;
    struct dc_buf encoded_entry;
    /* The next entry and the next block, with their offsets in the whole archive. */
    uint64_t entry_at, block_at, size;
    size_t block;
    /* The current stretch. */
    struct dc_stretch stretch;
    size_t first_block, first_inner;
    uint64_t stretch_at;
    uint64_t skipped_bytes; /* The length of the known stretches so far. */
};

static void planner_done(struct planner *w)
{
    dc_key_builder_done(&w->stretch_keys);
    dc_buf_free(&w->encoded_entry);
}

int dc_stretch_plan_fail_offsets(struct dc_err *err)
{
    return dc_table_fail_damaged("its offsets differ from those in the archive", err);
}

static void add_block_to_key(const struct planner *w, struct dc_key_builder *k, size_t block)
{
    const uint64_t numbers[] = {w->plan->lengths[block], w->plan->is_gzip};

    dc_key_builder_add_block(k, block);
    dc_key_builder_add(k, numbers, sizeof numbers);
}

/* Equal blocks have different shares at other offsets, or in files with other holes. */
static void add_inner_block(struct planner *w, const char *path)
{
    struct dc_stretch_plan *p = w->plan;
    struct dc_inner_block *b = &p->inner[p->n_inner++];
    const uint64_t offset = w->block_at - w->entry_at;

    add_block_to_key(w, w->keys, w->block);
    dc_key_builder_add(w->keys, &offset, sizeof offset);
    dc_key_builder_add(w->keys, path, strlen(path));
    *b = (struct dc_inner_block){.key = dc_key_builder_finish(w->keys, DC_KEY_INNER_BLOCK),
                                 .at = w->block_at - w->skipped_bytes};
    b->end = b->at + p->lengths[w->block];
    if (w->may_skip && dc_verified_cache_find(p->cache, b->key, &b->value)) {
        b->state = DC_INNER_KNOWN;
        p->is_wanted[w->block] = false;
    }
}

static void end_stretch(struct planner *w, bool is_last)
{
    struct dc_stretch_plan *p = w->plan;
    struct dc_stretch *s = &w->stretch;

    for (size_t i = w->first_block; i < w->block; i++)
        add_block_to_key(w, &w->stretch_keys, i);
    dc_key_builder_add(&w->stretch_keys, &s->entries, sizeof s->entries);
    s->key = dc_key_builder_finish(&w->stretch_keys, DC_KEY_STRETCH);
    s->end = w->block_at - w->skipped_bytes;
    if (w->may_skip && !is_last && dc_verified_cache_find(p->cache, s->key, NULL)) {
        memset(p->is_wanted + w->first_block, false, w->block - w->first_block);
        p->n_inner = w->first_inner;
        w->skipped_bytes += w->block_at - w->stretch_at;
        *s = (struct dc_stretch){.skipped_entries = s->skipped_entries + s->entries};
    } else {
        p->stretches[p->n_stretches++] = *s;
        *s = (struct dc_stretch){0};
    }
    w->first_block = w->block;
    w->first_inner = p->n_inner;
    w->stretch_at = w->block_at;
}

static int add_entry(struct planner *w, const struct dc_table_entry *e, struct dc_err *err)
{
    const struct dc_stretch_plan *p = w->plan;
    /* The other fields may change without the archive, for example if the volume is copied. */
    const struct dc_table_entry compared = dc_get_compared_fields(e);

    /* The end marker follows the last entry, so there is always another block. */
    if (e->archive_bytes == 0 || e->archive_bytes >= w->size - w->entry_at)
        return dc_stretch_plan_fail_offsets(err);
    const uint64_t end = w->entry_at + e->archive_bytes;

    dc_buf_reset(&w->encoded_entry);
    dc_table_add_entry(&w->encoded_entry, &compared);
    if (w->encoded_entry.failed)
        return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
    dc_key_builder_add(&w->stretch_keys, w->encoded_entry.data, w->encoded_entry.len);
    w->stretch.entries++;
    for (; w->block_at + p->lengths[w->block] <= end; w->block_at += p->lengths[w->block++])
        if (w->block_at > w->entry_at && w->block_at + p->lengths[w->block] < end)
            add_inner_block(w, e->path);
    w->entry_at = end;
    if (w->block_at == end)
        end_stretch(w, false);
    return 0;
}

static int allocate_plan(struct dc_stretch_plan *p, const struct dc_chain_index *index,
                         struct dc_err *err)
{
    p->is_wanted = calloc(p->n_blocks, sizeof *p->is_wanted);
    p->stored_lengths = calloc(p->n_blocks, sizeof *p->stored_lengths);
    p->stretches = calloc(p->n_blocks, sizeof *p->stretches);
    p->inner = calloc(p->n_blocks, sizeof *p->inner);
    if (!p->is_wanted || !p->stored_lengths || !p->stretches || !p->inner)
        return dc_fail(err, DC_NO_MEMORY, 0, "blocks of the files");
    for (size_t i = 0; i < p->n_blocks; i++) {
        if (p->lengths[i] == 0)
            return dc_stretch_plan_fail_offsets(err);
        p->is_wanted[i] = true;
        p->stored_lengths[i] = index->blocks[i].len;
    }
    return 0;
}

int dc_stretch_plan_init(struct dc_stretch_plan *p, const struct dc_table_copy *table,
                         struct dc_key_builder *keys, struct dc_verified_cache *cache,
                         bool may_skip, struct dc_err *err)
{
    DC_AUTO(dc_table_cursor_close) struct dc_table_cursor cursor = {0};
    DC_AUTO(planner_done)
    struct planner w = {.plan = p,
                        .keys = keys,
                        .stretch_keys = *keys,
                        .may_skip = may_skip,
                        .encoded_entry = DC_BUF(2 * DC_TABLE_ENTRY_MAX)};
    struct dc_table_head head;

    w.stretch_keys.digest = NULL;
    *p = (struct dc_stretch_plan){.cache = cache};
    if (dc_table_copy_get_blocks(table, &head, &p->lengths, &p->n_blocks, err) != 0)
        return -1;
    if (p->n_blocks != keys->index->n_blocks)
        return dc_stretch_plan_fail_offsets(err);
    p->is_gzip = head.record.is_gzip;
    w.size = head.record.size;
    if (allocate_plan(p, keys->index, err) != 0 ||
        dc_digest_new("sha256", &w.stretch_keys.digest, err) != 0 ||
        dc_table_cursor_open(&cursor, table, err) != 0)
        return -1;
    while (cursor.entry)
        if (add_entry(&w, cursor.entry, err) != 0 || dc_table_cursor_advance(&cursor, err) != 0)
            return -1;
    end_stretch(&w, true);
    if (keys->err.kind == DC_OK && w.stretch_keys.err.kind == DC_OK)
        return 0;
    *err = keys->err.kind != DC_OK ? keys->err : w.stretch_keys.err;
    return -1;
}

void dc_stretch_plan_done(struct dc_stretch_plan *p)
{
    free(p->is_wanted);
    free(p->lengths);
    free(p->stored_lengths);
    free(p->stretches);
    free(p->inner);
    *p = (struct dc_stretch_plan){0};
}
