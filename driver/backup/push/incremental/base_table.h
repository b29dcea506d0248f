// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/base_table.h - keeps a copy of the base backup's table, which a push goes
 * through several times.
 */
#pragma once
#include "archive/spool.h"
#include "chain/table_lookup.h"
#include "push/store_prefix.h"

struct dc_base_table {
    struct dc_table_head head;

    /* --- Private --- */
    struct spool stored;
    struct dc_table_lookup *lookup;
    const struct dc_table_entry *entry; /* NULL after the last one. */
    uint64_t number, offset;
};

/*
 * Downloads the table that belongs to the data object `data` and the index with this checksum.
 * `data` is relative to f. t must not move afterwards.
 */
int dc_base_table_load(struct dc_base_table *t, const struct dc_store_prefix *f,
                       const char *data, const char *index_sha256, const char *spill_dir,
                       struct dc_err *err);
void dc_base_table_done(struct dc_base_table *t); /* Accepts a zeroed struct. */

/* Returns the uncompressed lengths of the index's n blocks. The caller frees *ret. */
int dc_base_table_load_blocks(struct dc_base_table *t, size_t n, uint64_t **ret,
                              struct dc_err *err);

/*
 * An entry, which is valid until the next call, with its number and its offset in the archive.
 */
struct dc_base_entry {
    const struct dc_table_entry *entry; /* NULL if there is none. */
    uint64_t number, offset;
};

/* Starts a pass. The next two functions only move forward. */
int dc_base_table_rewind(struct dc_base_table *t, struct dc_err *err);
int dc_base_table_find_path(struct dc_base_table *t, const char *path,
                            struct dc_base_entry *ret, struct dc_err *err);
/* The entry must exist. */
int dc_base_table_get_entry(struct dc_base_table *t, uint64_t number,
                            const struct dc_table_entry **ret, struct dc_err *err);
