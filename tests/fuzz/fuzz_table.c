// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_table.c - the table of a backup's files, whole and as one uncompressed page. An
 * accepted entry has strings that fit a path, and is the same when it is written and read again.
 */
#include "chain/table_reader.h"
#include "fuzz/fuzz.h"

struct input {
    const uint8_t *at;
    size_t left;
};

static int read_input(void *arg, void *to, size_t cap, size_t *ret, struct dc_err *err)
{
    struct input *in = arg;

    (void)err;
    *ret = DC_MIN(cap, in->left);
    if (*ret > 0)
        memcpy(to, in->at, *ret);
    in->at += *ret;
    in->left -= *ret;
    return 0;
}

static void check_entry(const struct dc_table_entry *e)
{
    dc_autobuf struct dc_buf once = DC_BUF(DC_TABLE_ENTRY_MAX), twice = once;
    struct dc_table_entry again;

    assert(strlen(e->path) < PATH_MAX && strlen(e->link) < PATH_MAX);
    dc_table_add_entry(&once, e);
    const char *at = once.data;
    assert(!once.failed && dc_table_take_entry(&at, once.data + once.len, &again));
    dc_table_add_entry(&twice, &again);
    assert(twice.len == once.len && memcmp(once.data, twice.data, once.len) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    DC_AUTO(dc_table_reader_close_at) struct dc_table_reader *r = NULL;
    struct input in = {data, size};
    const struct dc_table_input input = {.read = read_input, .arg = &in};
    const char *at = (const char *)data, *end = at + size;
    const struct dc_table_entry *e;
    struct dc_table_entry entry;
    struct dc_table_head head;
    struct dc_err err = {0};

    if (dc_table_reader_open(&input, &head, &r, &err) == 0)
        while (dc_table_reader_next(r, &e, &err) == 0 && e)
            check_entry(e);
    while (at < end && dc_table_take_entry(&at, end, &entry))
        check_entry(&entry);
    return 0;
}
