// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/unchanged_files.h - finds the files that are the same as in the base's
 * table, and the blocks that consist only of them.
 *
 *   find -> for each member in order: copy its entry, or read the file and compare
 *
 * A file is unchanged if its path and fingerprint are (see archive/member_list.h). It is still
 * read if it shares a block with a changed file. This takes two bits for each file.
 */
#pragma once
#include "export/exported_file.h"
#include "push/incremental/base_table.h"
#include "push/incremental/known_blocks.h"

/* Numbers of regular files. */
struct dc_file_counts {
    uint64_t changed; /* New or changed, or without a fingerprint. */
    uint64_t recent;  /* The same, but not settled in the base. */
    uint64_t skipped; /* Unchanged and never opened. */
};

/* Set the first three fields, which are borrowed, and zero the rest. */
struct dc_unchanged_files {
    const struct dc_exported_disk *disk;
    struct dc_base_table *table;
    struct dc_known_blocks *known; /* NULL to skip nothing, and only compare the contents. */
    struct dc_file_counts counts;
    bool found_hidden_change;
    bool has_fingerprints; /* At least one member has one. */

    /* --- Private --- */
    uint64_t total;
    /* The unchanged members, and their entries in the base. Both have the same order. */
    struct dc_bit_set members, entries;
    struct dc_bit_set known_blocks;
    uint64_t next_entry;
    size_t block; /* The block in which the current member starts. */
};

/* Compares the tree with the table, and adds blocks to `known`. The tree must have its cuts. */
int dc_unchanged_files_find(struct dc_unchanged_files *u, size_t base_blocks,
                            const struct dc_export_cancel_hook *watch, struct dc_err *err);
void dc_unchanged_files_done(struct dc_unchanged_files *u);

/*
 * Returns the base's entry for this member, which begins at offset `start`, if the member's
 * contents lie in known blocks. Otherwise sets *ret to NULL, and the caller must read the file
 * and call dc_unchanged_files_compare().
 */
int dc_unchanged_files_take_entry(struct dc_unchanged_files *u, uint64_t member, uint64_t start,
                                  const struct dc_table_entry **ret, struct dc_err *err);
/*
 * If a member that seemed unchanged has other contents, records that, and fails with `known`.
 */
int dc_unchanged_files_compare(struct dc_unchanged_files *u, uint64_t member,
                               const struct dc_table_entry *now, struct dc_err *err);
/* Returns the first offset from `from` on that is read, or the archive's size. Thread-safe. */
uint64_t dc_unchanged_files_find_needed(const struct dc_unchanged_files *u, uint64_t from);
/*
 * Returns the first offset from `from` on at which a known block starts, but at most `limit`.
 */
uint64_t dc_unchanged_files_find_known(const struct dc_unchanged_files *u, uint64_t from,
                                       uint64_t limit);
