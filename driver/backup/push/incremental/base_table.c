// SPDX-License-Identifier: Apache-2.0
/* push/incremental/base_table.c - downloads the base backup's table, and goes through it. */
#include "push/incremental/base_table.h"

#include <stdlib.h>
#include <string.h>

#include "chain/table_writer.h"
#include "decant/cleanup.h"

#define TABLE_MAX (DC_TABLE_FILES_MAX + 4 * DC_TABLE_PAGES_MAX)

struct download {
    struct dc_call_range range;
    struct spool *to;
};

static int store_bytes(struct dc_call_range *range, const void *data, size_t len,
                       struct dc_err *err)
{
    if (range->at > TABLE_MAX)
        return dc_fail(err, DC_CORRUPT, 0, "the table of files is too large");
    return spool_append(dc_container_of(range, struct download, range)->to, data, len, err);
}

static int read_copy(void *arg, uint64_t off, void *to, size_t len, size_t *ret,
                     struct dc_err *err)
{
    const uint64_t size = spool_length(arg);

    *ret = (size_t)DC_MIN(len, size - DC_MIN(off, size));
    return *ret > 0 ? spool_read(arg, off, to, *ret, err) : 0;
}

int dc_base_table_load(struct dc_base_table *t, const struct dc_store_prefix *f,
                       const char *data, const char *index_sha256, const char *spill_dir,
                       struct dc_err *err)
{
    const struct dc_table_ranges copy = {.read = read_copy, .arg = &t->stored, .key = f->key};
    struct download d = {.range = {.end = UINT64_MAX, .take = store_bytes}, .to = &t->stored};
    dc_autofree char *reference = dc_chain_table_reference(data, err);
    const char *name;

    *t = (struct dc_base_table){.stored = spool_in_spill_dir(spill_dir)};
    if (!reference)
        return -1;
    const struct dc_store_prefix there = dc_prefix_locate(f, reference, &name);
    if (dc_prefix_read_range(&there, name, NULL, &d.range, err) != 0 ||
        spool_finish(&t->stored, err) != 0 ||
        dc_table_lookup_open(&copy, &t->head, &t->lookup, err) != 0)
        return -1;
    if (strcmp(t->head.index_sha256, index_sha256) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "the table of files belongs to another index");
    return 0;
}

void dc_base_table_done(struct dc_base_table *t)
{
    dc_table_lookup_close_at(&t->lookup);
    spool_done(&t->stored);
    *t = (struct dc_base_table){0};
}

int dc_base_table_load_blocks(struct dc_base_table *t, size_t n, uint64_t **ret,
                              struct dc_err *err)
{
    dc_autofree uint64_t *lengths = NULL;
    size_t listed;

    if (dc_table_lookup_load_blocks(t->lookup, &lengths, &listed, err) != 0)
        return -1;
    if (listed != n)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the table of files has other blocks than its index");
    *ret = dc_steal(lengths);
    return 0;
}

static int advance_entry(struct dc_base_table *t, struct dc_err *err)
{
    t->number++;
    t->entry = NULL;
    return dc_table_lookup_next(t->lookup, &t->entry, &t->offset, err);
}

int dc_base_table_rewind(struct dc_base_table *t, struct dc_err *err)
{
    const struct dc_table_selection all = {"", "", DC_TABLE_SUBTREE};

    t->number = 0;
    t->entry = NULL;
    if (dc_table_lookup_select(t->lookup, &all, err) != 0)
        return -1;
    return dc_table_lookup_next(t->lookup, &t->entry, &t->offset, err);
}

int dc_base_table_find_path(struct dc_base_table *t, const char *path,
                            struct dc_base_entry *ret, struct dc_err *err)
{
    int order = 1;

    while (t->entry && (order = dc_table_compare_paths(t->entry->path, path)) < 0)
        if (advance_entry(t, err) != 0)
            return -1;
    *ret = (struct dc_base_entry){order == 0 ? t->entry : NULL, t->number, t->offset};
    return 0;
}

int dc_base_table_get_entry(struct dc_base_table *t, uint64_t number,
                            const struct dc_table_entry **ret, struct dc_err *err)
{
    while (t->entry && t->number < number)
        if (advance_entry(t, err) != 0)
            return -1;
    *ret = t->entry;
    return t->entry ? 0 : dc_fail(err, DC_INTERNAL, 0, "the base's table of files ends early");
}
