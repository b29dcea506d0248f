// SPDX-License-Identifier: Apache-2.0
/*
 * compare/table_copy.h - a local copy of a backup's table, as it is stored.
 *
 *   load -> validate -> read with cursors
 *
 * The table is validated before anything is compared, so that its own damage is never taken for
 * a difference. Beyond 4 MiB, the copy is in a temporary file.
 */
#pragma once
#include <stdatomic.h>

#include "archive/spool.h"
#include "chain/table_lookup.h"
#include "chain/table_reader.h"
#include "decant/stage.h"

struct dc_source;

struct dc_table_copy {
    struct spool spool;
    const char *key;
    /* Any thread may set this, which makes the cursors fail with DC_CANCELLED. */
    atomic_bool is_cancelled;
};

/* `spill_dir` and `key` are borrowed, and may be NULL. */
void dc_table_copy_init(struct dc_table_copy *c, const char *spill_dir, const char *key);
void dc_table_copy_done(struct dc_table_copy *c); /* Accepts a zeroed struct. */

/*
 * Copies the next piece of the source's table, as dc_source_pull_table() returns it. Fails with
 * DC_EXHAUSTED if there is no space for it.
 */
enum dc_pull dc_table_copy_load(struct dc_table_copy *c, struct dc_source *from,
                                struct dc_err *err);
/* Reads the whole copy. Fails like the table's reader. */
int dc_table_copy_validate(const struct dc_table_copy *c, struct dc_err *err);

/* Like dc_table_lookup_load_blocks(), and also returns the head. */
int dc_table_copy_get_blocks(const struct dc_table_copy *c, struct dc_table_head *ret_head,
                             uint64_t **ret, size_t *ret_n, struct dc_err *err);

/* Must not be moved while it is open. */
struct dc_table_cursor {
    const struct dc_table_copy *copy;
    uint64_t at;
    struct dc_table_reader *reader;
    struct dc_table_lookup *lookup;     /* Borrowed. If set, it replaces the fields above. */
    const struct dc_table_entry *entry; /* NULL at the end. */
};

/* Opens a cursor at the first entry. Close it even after a failure. */
int dc_table_cursor_open(struct dc_table_cursor *c, const struct dc_table_copy *copy,
                         struct dc_err *err);
/* Like dc_table_cursor_open(), for a part of a table that has no local copy. */
int dc_table_cursor_open_selection(struct dc_table_cursor *c, struct dc_table_lookup *lookup,
                                   const struct dc_table_selection *s, struct dc_err *err);
int dc_table_cursor_advance(struct dc_table_cursor *c, struct dc_err *err);
/* Fails with DC_CANCELLED if the copy's `is_cancelled` is set. */
int dc_table_cursor_check_cancelled(const struct dc_table_cursor *c, struct dc_err *err);
void dc_table_cursor_close(struct dc_table_cursor *c); /* Accepts a zeroed struct. */
