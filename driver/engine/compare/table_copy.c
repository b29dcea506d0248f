// SPDX-License-Identifier: Apache-2.0
/* compare/table_copy.c - stores a backup's table in a spool, and reads its entries. */
#include "compare/table_copy.h"

#include "chain/table_lookup.h"
#include "decant/cleanup.h"
#include "source/backup/table.h"

void dc_table_copy_init(struct dc_table_copy *c, const char *spill_dir, const char *key)
{
    *c = (struct dc_table_copy){.spool = spool_in_spill_dir(spill_dir), .key = key};
}

void dc_table_copy_done(struct dc_table_copy *c)
{
    spool_done(&c->spool);
}

enum dc_pull dc_table_copy_load(struct dc_table_copy *c, struct dc_source *from,
                                struct dc_err *err)
{
    char piece[32 * DC_KIB];
    struct dc_span span = {.buf = piece, .cap = sizeof piece};
    const enum dc_pull got = dc_source_pull_table(from, &span, err);

    if ((got == DC_PULL_SPAN && spool_append(&c->spool, piece, (size_t)span.len, err) != 0) ||
        (got == DC_PULL_END && spool_finish(&c->spool, err) != 0))
        return DC_PULL_FAIL;
    return got;
}

int dc_table_copy_validate(const struct dc_table_copy *c, struct dc_err *err)
{
    DC_AUTO(dc_table_cursor_close) struct dc_table_cursor cursor = {0};
    int rc = dc_table_cursor_open(&cursor, c, err);

    while (rc == 0 && cursor.entry)
        rc = dc_table_cursor_advance(&cursor, err);
    return rc;
}

static int read_range(void *arg, uint64_t off, void *to, size_t cap, size_t *ret,
                      struct dc_err *err)
{
    const struct spool *spool = &((const struct dc_table_cursor *)arg)->copy->spool;
    const uint64_t size = spool_length(spool);

    *ret = (size_t)DC_MIN((uint64_t)cap, size - DC_MIN(off, size));
    return *ret > 0 ? spool_read(spool, off, to, *ret, err) : 0;
}

int dc_table_copy_get_blocks(const struct dc_table_copy *c, struct dc_table_head *ret_head,
                             uint64_t **ret, size_t *ret_n, struct dc_err *err)
{
    struct dc_table_cursor cursor = {.copy = c};
    const struct dc_table_ranges input = {.read = read_range, .arg = &cursor, .key = c->key};
    DC_AUTO(dc_table_lookup_close_at) struct dc_table_lookup *lookup = NULL;

    if (dc_table_lookup_open(&input, ret_head, &lookup, err) != 0)
        return -1;
    return dc_table_lookup_load_blocks(lookup, ret, ret_n, err);
}

static int read_copy(void *arg, void *to, size_t cap, size_t *ret, struct dc_err *err)
{
    struct dc_table_cursor *c = arg;

    if (read_range(c, c->at, to, cap, ret, err) != 0)
        return -1;
    c->at += *ret;
    return 0;
}

int dc_table_cursor_open(struct dc_table_cursor *c, const struct dc_table_copy *copy,
                         struct dc_err *err)
{
    const struct dc_table_input input = {.read = read_copy, .arg = c, .key = copy->key};
    struct dc_table_head head;

    *c = (struct dc_table_cursor){.copy = copy};
    if (dc_table_reader_open(&input, &head, &c->reader, err) != 0)
        return -1;
    return dc_table_cursor_advance(c, err);
}

int dc_table_cursor_open_selection(struct dc_table_cursor *c, struct dc_table_lookup *lookup,
                                   const struct dc_table_selection *s, struct dc_err *err)
{
    *c = (struct dc_table_cursor){.lookup = lookup};
    return dc_table_lookup_select(lookup, s, err) == 0 ? dc_table_cursor_advance(c, err) : -1;
}

int dc_table_cursor_check_cancelled(const struct dc_table_cursor *c, struct dc_err *err)
{
    return c->copy && c->copy->is_cancelled
               ? dc_fail(err, DC_CANCELLED, 0, "the comparison was stopped")
               : 0;
}

int dc_table_cursor_advance(struct dc_table_cursor *c, struct dc_err *err)
{
    if (dc_table_cursor_check_cancelled(c, err) != 0)
        return -1;
    return c->lookup ? dc_table_lookup_next(c->lookup, &c->entry, &(uint64_t){0}, err)
                     : dc_table_reader_next(c->reader, &c->entry, err);
}

void dc_table_cursor_close(struct dc_table_cursor *c)
{
    dc_table_reader_close_at(&c->reader);
}
