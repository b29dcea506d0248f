// SPDX-License-Identifier: Apache-2.0
/*
 * chain/table_writer.h - builds the head and the sections of a backup's table.
 *
 *   add entries and blocks -> finish
 *
 * The `files` section can be large, so its pages go to the caller. The others stay in memory.
 */
#pragma once
#include "chain/table.h"

/*
 * One request stores at most 5 GiB in S3. This is enough for over 100 million files, as is the
 * memory for the page directory.
 */
#define DC_TABLE_FILES_MAX (4 * DC_GIB)
#define DC_TABLE_PAGES_MAX (32 * DC_MIB)

struct dc_table_output {
    int (*add_page)(void *arg, const void *data, size_t len, struct dc_err *err);
    void *arg;
    uint64_t max_bytes; /* Beyond this, the table lists no files. At most DC_TABLE_FILES_MAX. */
};

struct dc_table_writer;

int dc_table_writer_new(const struct dc_table_output *output, struct dc_table_writer **ret,
                        struct dc_err *err);
/* Frees *w, if it is not NULL, and sets it to NULL. */
void dc_table_writer_free_at(struct dc_table_writer **w);

/* Entries must come in the order of dc_table_compare_paths(). */
int dc_table_writer_add_entry(struct dc_table_writer *w, const struct dc_table_entry *e,
                              struct dc_err *err);
/* Adds the uncompressed length of the index's next block. */
void dc_table_writer_add_block(struct dc_table_writer *w, uint64_t len);

/*
 * Sets head->sections, and appends the `pages` and `blocks` sections to ret_tail. The table is
 * the head, the pages that went to the output unless `files` is empty, and the tail.
 */
int dc_table_writer_finish(struct dc_table_writer *w, struct dc_table_head *head,
                           struct dc_buf *ret_tail, struct dc_err *err);
