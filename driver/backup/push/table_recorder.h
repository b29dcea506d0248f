// SPDX-License-Identifier: Apache-2.0
/*
 * push/table_recorder.h - records the source of a push for the backup's table (see
 * chain/table.h).
 *
 * Each file is read once more, independently of the archive. The recorder follows the push
 * closely, so that it finds the data in the page cache.
 *
 * The files of a remote volume are read where they are, and arrive as records, which are
 * entries of the table.
 */
#pragma once
#include "archive/file_record.h"
#include "archive/spool.h"
#include "archive/virtual_tar.h"
#include "chain/table_writer.h"
#include "export/disk.h"
#include "push/incremental/unchanged_files.h"

struct dc_table_recorder {
    struct dc_backup_record record;
    struct dc_capture capture;
    /* Optional. Supplies the entries of files that need not be read. */
    struct dc_unchanged_files *unchanged;
    uint64_t regular_files;
    int64_t newest_ctime_s;
    struct dc_table_writer *writer;
    struct spool pages; /* The `files` section. */

    /* --- Private --- */
    uint64_t block_start;
    struct dc_tar_cursor *cursor; /* NULL for a disk. */
    size_t files;
    char *buffer;
    /* The file with the number record.entries, if it is open. */
    bool is_open;
    struct dc_listed_file listed;
    struct dc_file_record file;
    /* While dc_table_recorder_write_records() runs, entries go here instead of the table. */
    struct dc_buf *records;
    uint64_t recorded_end; /* The offset of the next entry in the archive. */
    /* For a remote tree. `buffer` then holds a reply. */
    struct dc_volume_channel *remote;
    uint64_t requested_end;
    char last_path[PATH_MAX];
};

/* `disk` is borrowed, and r must not move. `kind` is ignored for a file tree. */
int dc_table_recorder_init(struct dc_table_recorder *r, const struct dc_export_disk *disk,
                           enum dc_backup_kind kind, bool is_gzip, const char *spill_dir,
                           struct dc_err *err);
void dc_table_recorder_done(struct dc_table_recorder *r); /* Accepts a zeroed struct. */

/*
 * Records the block that ends at this offset of the disk or archive, and the files up to there.
 * Fails with DC_CHANGED if a file has changed since it was listed.
 */
int dc_table_recorder_end_block(struct dc_table_recorder *r, uint64_t end,
                                const struct dc_export_cancel_hook *watch, struct dc_err *err);

/*
 * Validates and adds the record of a live archive's next entry, which ends at offset `end`. The
 * caller adds the blocks, and finally sets record.size.
 */
int dc_table_recorder_add_record(struct dc_table_recorder *r, const char *data, size_t len,
                                 uint64_t end, struct dc_err *err);

/*
 * Serves a DC_VOLUME_RECORD call from a local tree: appends the records of the files from
 * number `first` that end before `end`. Sets *ret_is_partial if it stops earlier, because
 * `watch` says so or a reply is full. The next call continues from there, even within a file.
 */
int dc_table_recorder_write_records(struct dc_table_recorder *r, uint64_t first, uint64_t end,
                                    const struct dc_export_cancel_hook *watch,
                                    struct dc_buf *to, bool *ret_is_partial,
                                    struct dc_err *err);
