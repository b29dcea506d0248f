// SPDX-License-Identifier: Apache-2.0
/*
 * chain/table_reader.h - reads a backup's table from start to end, in about 300 KiB of memory.
 *
 * Functions fail with DC_CORRUPT for a damaged table, DC_UNSUPPORTED for a newer one, and
 * DC_DENIED for a wrong key. The caller compares the head's index_sha256 with its index.
 */
#pragma once
#include "chain/table.h"

struct dc_table_input {
    /* Reads up to cap bytes of the stored table. *ret is 0 at its end. */
    int (*read)(void *arg, void *to, size_t cap, size_t *ret, struct dc_err *err);
    void *arg;
    /* The age identities that it must be encrypted with. If NULL, it must be unencrypted. */
    const char *key;
};

struct dc_table_reader;

/* Reads the head. */
int dc_table_reader_open(const struct dc_table_input *input, struct dc_table_head *ret_head,
                         struct dc_table_reader **ret, struct dc_err *err);
/* Closes *r, if it is not NULL, and sets it to NULL. */
void dc_table_reader_close_at(struct dc_table_reader **r);

/*
 * Returns the next entry, which is valid until the next call. After the last one, verifies the
 * whole table and sets *ret to NULL. Paths are in order and unique, but otherwise untrusted.
 */
int dc_table_reader_next(struct dc_table_reader *r, const struct dc_table_entry **ret,
                         struct dc_err *err);

/* Parses the head from a whole table, or from its first DC_TABLE_HEAD_STORED bytes. */
int dc_table_read_head(const char *key, const void *data, size_t len, struct dc_table_head *ret,
                       struct dc_err *err);
