// SPDX-License-Identifier: Apache-2.0
/* push/table_recorder.c - reads the pushed files for the table, and adds up their space. */
#include "push/table_recorder.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive/entry_path.h"
#include "export/remote_disk.h"

/* The size of a tar header, which every entry has. */
#define TAR_HEADER 512u
/* How far beyond a block the records of a remote tree are requested, to save calls. */
#define RECORDS_AHEAD (8 * DC_MIB)

static int add_page(void *arg, const void *data, size_t len, struct dc_err *err)
{
    return spool_append(arg, data, len, err);
}

int dc_table_recorder_init(struct dc_table_recorder *r, const struct dc_export_disk *disk,
                           enum dc_backup_kind kind, bool is_gzip, const char *spill_dir,
                           struct dc_err *err)
{
    const struct dc_table_output output = {
        .add_page = add_page, .arg = &r->pages, .max_bytes = DC_TABLE_FILES_MAX};

    *r = (struct dc_table_recorder){.record = {.kind = disk->tree ? DC_BACKUP_FILES : kind,
                                               .is_gzip = is_gzip,
                                               .size = disk->size,
                                               .space = disk->tree ? 0 : disk->size,
                                               .has_disk_file = disk->content.has_disk_file,
                                               .file = disk->content.file,
                                               .directory = disk->content.directory},
                                    .pages = spool_in_spill_dir(spill_dir)};
    if (dc_table_writer_new(&output, &r->writer, err) != 0)
        return -1;
    if (!disk->tree)
        return 0;
    if (disk->remote) {
        r->remote = dc_remote_disk_get_channel(disk->remote);
        r->buffer = malloc(DC_VOLUME_CALL_MAX);
        return r->buffer ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "table of files");
    }
    r->files = dc_tar_file_count(disk->tree->tar);
    r->buffer = malloc(DC_RECORD_BUFFER);
    return r->buffer ? dc_tar_cursor_new(disk->tree->tar, &r->cursor, err)
                     : dc_fail(err, DC_NO_MEMORY, 0, "table of files");
}

void dc_table_recorder_done(struct dc_table_recorder *r)
{
    if (r->is_open)
        dc_file_record_close(&r->file);
    dc_tar_cursor_free(r->cursor);
    dc_table_writer_free_at(&r->writer);
    spool_done(&r->pages);
    free(r->buffer);
    *r = (struct dc_table_recorder){0};
}

static int add_entry(struct dc_table_recorder *r, const struct dc_table_entry *e,
                     struct dc_err *err)
{
    if (r->records) {
        dc_table_add_entry(r->records, e);
        if (r->records->failed)
            return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
    } else if (dc_table_writer_add_entry(r->writer, e, err) != 0) {
        return -1;
    }
    r->record.entries++;
    r->record.inodes += !e->is_hard_link;
    r->record.space += e->space;
    r->newest_ctime_s = DC_MAX(r->newest_ctime_s, e->ctime_s);
    r->regular_files += S_ISREG(e->mode);
    r->recorded_end += e->archive_bytes;
    return 0;
}

static int add_read_entry(struct dc_table_recorder *r, const struct dc_table_entry *e,
                          struct dc_err *err)
{
    if (r->unchanged &&
        dc_unchanged_files_compare(r->unchanged, r->record.entries, e, err) != 0)
        return -1;
    return add_entry(r, e, err);
}

/* Copies the next entries from the base, up to one whose file has to be read. */
static int copy_unchanged_entries(struct dc_table_recorder *r,
                                  const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    const struct dc_table_entry *e;

    while (r->unchanged) {
        if (dc_export_check_cancelled(watch, err) != 0 ||
            dc_unchanged_files_take_entry(r->unchanged, r->record.entries, r->recorded_end, &e,
                                          err) != 0)
            return -1;
        if (!e)
            break;
        if (add_entry(r, e, err) != 0)
            return -1;
        if (r->remote)
            memcpy(r->last_path, e->path, strlen(e->path) + 1);
    }
    return 0;
}

/* --- Local files --- */

static int open_file(struct dc_table_recorder *r, struct dc_err *err)
{
    const struct dc_listed_file *l = &r->listed;
    struct dc_table_entry *e = &r->file.entry;

    r->is_open = true;
    if (dc_file_record_open(l->dir, l->name, dc_file_record_get_path(l->path), r->buffer,
                            &r->file, err) != 0)
        return -1;
    e->archive_bytes = l->member.end - l->member.start;
    e->fingerprint =
        dc_tar_cursor_is_as_listed(r->cursor, &r->file.stat) ? l->member.fingerprint : 0;
    e->header_bytes = e->fingerprint ? (uint32_t)(l->member.content - l->member.start) : 0;
    if (l->link)
        dc_file_record_set_hard_link(&r->file, dc_file_record_get_path(l->link));
    return 0;
}

/* The record agrees with the archive only if the file is unchanged after both have read it. */
static int add_file(struct dc_table_recorder *r, struct dc_err *err)
{
    if (r->file.fd >= 0 && fstat(r->file.fd, &r->file.stat) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat a file of the volume");
    r->file.entry.space = dc_file_record_estimate_space(&r->file, r->listed.name);
    if (dc_tar_cursor_check_unchanged(r->cursor, &r->file.stat, err) != 0 ||
        add_read_entry(r, &r->file.entry, err) != 0)
        return -1;
    dc_file_record_close(&r->file);
    r->is_open = false;
    return 0;
}

/* Reads the listed file, or as much of it as the archive has before `end`. */
static int read_file(struct dc_table_recorder *r, uint64_t end,
                     const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    const struct dc_tar_member *m = &r->listed.member;
    const bool is_whole = m->end <= end;

    if (!r->is_open && open_file(r, err) != 0)
        return -1;
    while (r->file.at < r->file.entry.size && (is_whole || m->content + r->file.data < end))
        if (dc_export_check_cancelled(watch, err) != 0 ||
            dc_file_record_read(&r->file, r->buffer, err) != 0)
            return -1;
    return 0;
}

static bool is_reply_full(const struct dc_table_recorder *r)
{
    return r->records && r->records->len > DC_VOLUME_CALL_MAX - 2 * DC_TABLE_ENTRY_MAX;
}

static int record_local_files(struct dc_table_recorder *r, uint64_t end,
                              const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    char shown[ENTRY_PATH_SHOW];

    while (!is_reply_full(r)) {
        if (!r->is_open && copy_unchanged_entries(r, watch, err) != 0)
            return -1;
        if (r->record.entries >= r->files)
            break;
        if (dc_export_check_cancelled(watch, err) != 0 ||
            (!r->is_open &&
             dc_tar_cursor_get(r->cursor, r->record.entries, &r->listed, err) != 0))
            return -1;
        if (read_file(r, end, watch, err) != 0)
            return err->kind == DC_CANCELLED
                       ? -1
                       : dc_wrap(err, "%s", entry_path_show(r->listed.path, shown));
        if (r->listed.member.end > end)
            break;
        if (add_file(r, err) != 0)
            return -1;
    }
    return 0;
}

int dc_table_recorder_write_records(struct dc_table_recorder *r, uint64_t first, uint64_t end,
                                    const struct dc_export_cancel_hook *watch,
                                    struct dc_buf *to, bool *ret_is_partial, struct dc_err *err)
{
    if (r->is_open && first != r->record.entries) {
        dc_file_record_close(&r->file);
        r->is_open = false;
    }
    r->record.entries = first;
    r->records = to;
    const int rc = record_local_files(r, end, watch, err);
    *ret_is_partial = rc != 0 || is_reply_full(r);
    r->records = NULL;
    if (rc != 0 && err->kind != DC_CANCELLED)
        return -1;
    dc_err_clear(err);
    return 0;
}

/* --- Remote files --- */

/* The archive's size limits the number of entries, and its file system their space. */
static bool is_valid_record(const struct dc_table_recorder *r, const struct dc_table_entry *e)
{
    return e->archive_bytes >= TAR_HEADER &&
           e->archive_bytes <= r->record.size - r->recorded_end &&
           e->space <= INT64_MAX - r->record.space &&
           (r->record.entries == 0 ? !e->path[0]
                                   : dc_table_compare_paths(r->last_path, e->path) < 0);
}

static int add_records(struct dc_table_recorder *r, const char *data, size_t len,
                       struct dc_err *err)
{
    for (const char *at = data, *end = at + len; at < end;) {
        struct dc_table_entry e;

        if (!dc_table_take_entry(&at, end, &e) || !is_valid_record(r, &e))
            return dc_fail_invalid_reply("table of files", err);
        if (add_read_entry(r, &e, err) != 0)
            return -1;
        (void)snprintf(r->last_path, sizeof r->last_path, "%s", e.path);
    }
    return 0;
}

int dc_table_recorder_add_record(struct dc_table_recorder *r, const char *data, size_t len,
                                 uint64_t end, struct dc_err *err)
{
    r->record.size = end;
    if (add_records(r, data, len, err) != 0)
        return -1;
    return r->recorded_end == end ? 0 : dc_fail_invalid_reply("table of files", err);
}

static int record_remote_files(struct dc_table_recorder *r, uint64_t end,
                               const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    struct dc_volume_call call = {.operation = DC_VOLUME_RECORD,
                                  .limit = DC_MIN(end + RECORDS_AHEAD, r->record.size),
                                  .cap = DC_VOLUME_CALL_MAX};
    struct dc_volume_reply reply;

    if (end <= r->requested_end)
        return 0;
    if (copy_unchanged_entries(r, watch, err) != 0)
        return -1;
    if (end <= r->recorded_end)
        return 0;
    if (r->unchanged)
        call.limit = dc_unchanged_files_find_known(r->unchanged, end, call.limit);
    do {
        call.off = r->record.entries;
        if (dc_export_check_cancelled(watch, err) != 0 ||
            r->remote->call(r->remote, &call, r->buffer, &reply, err) != 0 ||
            add_records(r, r->buffer, reply.len, err) != 0)
            return -1;
    } while (reply.is_partial);
    r->requested_end = call.limit;
    if (call.limit == r->record.size && (reply.total == 0 || reply.total != r->record.entries))
        return dc_fail_invalid_reply("number of files", err);
    return 0;
}

/* --- Blocks --- */

int dc_table_recorder_end_block(struct dc_table_recorder *r, uint64_t end,
                                const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    dc_table_writer_add_block(r->writer, end - r->block_start);
    r->block_start = end;
    return (r->remote ? record_remote_files : record_local_files)(r, end, watch, err);
}
