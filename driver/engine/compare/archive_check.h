// SPDX-License-Identifier: Apache-2.0
/*
 * compare/archive_check.h - compares the entries of a backup's archive with its table.
 *
 *   open -> { add entry -> [ add data ... -> end data ] } ... -> end
 *
 * The table was taken from the source's file system, and did not pass through the tar writer.
 * Any difference therefore means that the backup is damaged. Extended attributes other than
 * ACLs are not compared, because an archive may omit large ones.
 */
#pragma once
#include "archive/file_record.h"
#include "compare/differences.h"
#include "compare/table_copy.h"

struct archive_entry;
struct unpack_input;

/* Must not be moved while it is open. */
struct dc_archive_check {
    struct dc_differences differences;
    struct dc_table_cursor cursor;
    bool is_seeking;       /* Entries before the next one are not missing. */
    bool is_matched;       /* The cursor is at the current entry of the archive. */
    bool expects_contents; /* That entry is a regular file whose header has no differences. */
    struct dc_record_checksum content;
};

/*
 * `table` is borrowed, valid and lists files. With `is_resumed`, the archive may begin at any
 * entry. Close the check even after a failure.
 */
int dc_archive_check_open(struct dc_archive_check *c, const struct dc_table_copy *table,
                          bool is_resumed, struct dc_err *err);
/* Like dc_archive_check_open(), for an archive that has only the selected entries. */
int dc_archive_check_open_selection(struct dc_archive_check *c, struct dc_table_lookup *table,
                                    const struct dc_table_selection *s, struct dc_err *err);
void dc_archive_check_close(struct dc_archive_check *c); /* Accepts a zeroed struct. */

/* These only collect differences. */
int dc_archive_check_add_entry(struct dc_archive_check *c, struct archive_entry *e,
                               struct dc_err *err);
/* Passes over the next n entries of the table, which the caller has compared in another way. */
int dc_archive_check_skip_entries(struct dc_archive_check *c, uint64_t n, struct dc_err *err);
/* Offsets must ascend. Gaps are holes. */
void dc_archive_check_add_data(struct dc_archive_check *c, const void *data, size_t len,
                               uint64_t off);
/* Compares the contents. Omit it if some of the data was not added. */
void dc_archive_check_end_data(struct dc_archive_check *c);
int dc_archive_check_end(struct dc_archive_check *c, struct dc_err *err);

/* Fails with DC_CORRUPT, and names the files, if there has been a difference. */
int dc_archive_check_judge(const struct dc_archive_check *c, struct dc_err *err);

/* Reads an archive up to its end marker, and judges all of it. */
int dc_archive_check_run(const struct dc_table_copy *table, const struct unpack_input *input,
                         struct dc_err *err);
