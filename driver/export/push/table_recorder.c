// SPDX-License-Identifier: Apache-2.0
/* push/table_recorder.c - reads the pushed files for the table, and adds up their space. */
#include "push/table_recorder.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "archive/entry_path.h"

/* ext4 keeps a shorter target of a symbolic link in the inode. */
#define INLINE_LINK 60u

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

/* Turns "." into "", and "./a" into "a". */
static const char *get_relative_path(const char *path)
{
    return path[1] ? path + strlen("./") : "";
}

static int open_file(struct dc_table_recorder *r, struct dc_err *err)
{
    const struct dc_listed_file *l = &r->listed;
    struct dc_table_entry *e = &r->file.entry;

    r->is_open = true;
    if (dc_file_record_open(l->dir, l->name, get_relative_path(l->path), r->buffer, &r->file,
                            err) != 0)
        return -1;
    e->archive_bytes = l->member.end - l->member.start;
    if (l->link) {
        e->is_hard_link = true;
        e->link = get_relative_path(l->link);
        e->access_acl = e->attributes = 0;
        r->file.at = e->size;
    }
    return 0;
}

/* Estimates the space that the file takes on ext4, whose directory blocks may be half full. */
static uint64_t estimate_space(const struct dc_table_recorder *r)
{
    const struct dc_table_entry *e = &r->file.entry;
    const uint64_t name = 2 * dc_align_up(8 + strlen(r->listed.name), 4);

    if (e->is_hard_link)
        return name;
    const bool has_block = S_ISDIR(e->mode) || strlen(e->link) >= INLINE_LINK;
    const bool has_attributes = e->access_acl || e->default_acl || e->attributes;
    /* A restore allocates a preallocated file again. */
    const uint64_t allocated =
        DC_MIN((uint64_t)r->file.stat.st_blocks * 512, dc_align_up(e->size, DC_RECORD_BLOCK));
    return name + DC_MAX(r->file.data, allocated) +
           (uint64_t)(has_block + has_attributes) * DC_RECORD_BLOCK;
}

/* The record agrees with the archive only if the file is unchanged after both have read it. */
static int add_file(struct dc_table_recorder *r, struct dc_err *err)
{
    if (r->file.fd >= 0 && fstat(r->file.fd, &r->file.stat) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat a file of the volume");
    if (dc_tar_cursor_check_unchanged(r->cursor, &r->file.stat, err) != 0 ||
        dc_table_writer_add_entry(r->writer, &r->file.entry, err) != 0)
        return -1;
    r->record.entries++;
    r->record.inodes += !r->file.entry.is_hard_link;
    r->record.space += estimate_space(r);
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

int dc_table_recorder_end_block(struct dc_table_recorder *r, uint64_t end,
                                const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    char shown[ENTRY_PATH_SHOW];

    dc_table_writer_add_block(r->writer, end - r->block_start);
    r->block_start = end;
    while (r->record.entries < r->files) {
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
