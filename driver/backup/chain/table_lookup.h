// SPDX-License-Identifier: Apache-2.0
/*
 * chain/table_lookup.h - reads parts of a backup's table with range requests.
 *
 *   open -> [load the blocks] -> [select paths -> next entry -> ...] ...
 *
 * Each part is verified against the head before it is used. Functions fail with DC_CORRUPT for
 * a damaged table, DC_UNSUPPORTED for a newer one, and DC_DENIED for a wrong key. The caller
 * compares the head's index_sha256 with its index.
 */
#pragma once
#include "chain/table.h"

struct dc_table_ranges {
    /* Reads len bytes of the stored table at `off`. *ret is less only at the table's end. */
    int (*read)(void *arg, uint64_t off, void *to, size_t len, size_t *ret, struct dc_err *err);
    void *arg;
    /* The age identities that it must be encrypted with. If NULL, it must be unencrypted. */
    const char *key;
};

struct dc_table_lookup;

/* Reads the head, with one request for the first DC_TABLE_HEAD_STORED bytes. */
int dc_table_lookup_open(const struct dc_table_ranges *input, struct dc_table_head *ret_head,
                         struct dc_table_lookup **ret, struct dc_err *err);
/* Closes *t, if it is not NULL, and sets it to NULL. */
void dc_table_lookup_close_at(struct dc_table_lookup **t);

/*
 * Returns the uncompressed length of each block, with at most one request. Their sum is the
 * size in the head. The caller frees *ret, and compares *ret_n with its index.
 */
int dc_table_lookup_load_blocks(struct dc_table_lookup *t, uint64_t **ret, size_t *ret_n,
                                struct dc_err *err);

enum dc_table_scope { DC_TABLE_ONE_ENTRY, DC_TABLE_SUBTREE };

/*
 * The entries from `first` through `last`, and for DC_TABLE_SUBTREE those below `last`. The
 * root is "".
 */
struct dc_table_selection {
    const char *first, *last;
    enum dc_table_scope scope;
};

/*
 * Selects entries, and borrows the paths until the next selection. Ascending selections read
 * each page once. Fails with DC_UNSUPPORTED if the table lists no files.
 */
int dc_table_lookup_select(struct dc_table_lookup *t, const struct dc_table_selection *s,
                           struct dc_err *err);
/*
 * Returns the next selected entry and its offset in the archive, or NULL after the last one.
 * The entry is valid until the next call. Paths are in order and unique, but otherwise
 * untrusted.
 */
int dc_table_lookup_next(struct dc_table_lookup *t, const struct dc_table_entry **ret,
                         uint64_t *ret_offset, struct dc_err *err);
