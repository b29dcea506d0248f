// SPDX-License-Identifier: Apache-2.0
/* archive/live_file.c - reads a file twice, and compares its contents and metadata. */
#include "archive/live_file.h"

#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "archive/safe_paths.h"
#include "decant/cleanup.h"

static int fail_changed(struct dc_err *err)
{
    return dc_fail(err, DC_CHANGED, 0, "it changed while it was read");
}

int live_file_revalidate(int dir, const char *name, struct dc_err *err)
{
    const int flags = AT_STATX_FORCE_SYNC | AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH;
    struct statx x;

    if (statx(dir, name, flags, STATX_BASIC_STATS, &x) == 0 || errno == ENOSYS)
        return 0;
    return dc_fail(err, tree_source_error_kind(errno), errno, "stat it");
}

/* --- Metadata --- */

static bool is_same_time(struct timespec a, struct timespec b)
{
    return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

/*
 * Only a regular file has contents that its times and size describe. Its ctime also changes
 * when another file is renamed over it, which leaves the open version intact.
 */
static bool is_same_version(const struct stat *a, const struct stat *b)
{
    if (a->st_ino != b->st_ino || a->st_mode != b->st_mode || a->st_uid != b->st_uid ||
        a->st_gid != b->st_gid || a->st_rdev != b->st_rdev)
        return false;
    return !S_ISREG(a->st_mode) ||
           (a->st_size == b->st_size && is_same_time(a->st_mtim, b->st_mtim) &&
            (is_same_time(a->st_ctim, b->st_ctim) || a->st_nlink != b->st_nlink));
}

static bool is_same_record(const struct dc_file_record *a, const struct dc_file_record *b)
{
    return is_same_version(&a->stat, &b->stat) && strcmp(a->link, b->link) == 0 &&
           a->entry.access_acl == b->entry.access_acl &&
           a->entry.default_acl == b->entry.default_acl &&
           a->entry.attributes == b->entry.attributes;
}

/* The entry reads attributes by name, so it is opened between two records that must agree. */
int live_file_open(const struct tar_entry_spec *spec, char *buffer, struct live_file *ret,
                   struct dc_err *err)
{
    DC_AUTO(dc_file_record_close) struct dc_file_record after = {.fd = -1};
    const char *path = dc_file_record_get_path(spec->path);
    const struct stat *st = &ret->entry.stat;

    *ret = (struct live_file){.record.fd = -1, .entry.fd = -1};
    if (dc_file_record_open(spec->dir, spec->name, path, buffer, &ret->record, err) != 0 ||
        tar_entry_open(spec, &ret->entry, err) != 0 ||
        dc_file_record_open(spec->dir, spec->name, path, buffer, &after, err) != 0)
        return -1;
    const char *target = archive_entry_symlink(ret->entry.entry);
    if (!is_same_record(&ret->record, &after) || !is_same_version(&after.stat, st) ||
        !is_same_version(spec->stat, st) || (target && strcmp(target, after.link) != 0))
        return fail_changed(err);
    /* A directory's mtime changes with each file that is added to it. */
    ret->record.entry.mtime_s = st->st_mtim.tv_sec;
    ret->record.entry.mtime_ns = (uint32_t)st->st_mtim.tv_nsec;
    if (spec->link)
        dc_file_record_set_hard_link(&ret->record, dc_file_record_get_path(spec->link));
    return 0;
}

void live_file_close(struct live_file *f)
{
    dc_file_record_close(&f->record);
    tar_entry_close(&f->entry);
}

static int check_version(const struct live_file *f, struct dc_err *err)
{
    struct stat now;

    if (fstat(f->entry.fd, &now) != 0)
        return dc_fail(err, tree_source_error_kind(errno), errno, "stat it");
    return is_same_version(&f->entry.stat, &now) ? 0 : fail_changed(err);
}

/* --- Contents --- */

int live_file_checksum(struct live_file *f, const struct dc_export_cancel_hook *watch,
                       char *buffer, struct dc_err *err)
{
    while (f->record.at < f->record.entry.size)
        if (dc_export_check_cancelled(watch, err) != 0 ||
            dc_file_record_read(&f->record, buffer, err) != 0 || check_version(f, err) != 0)
            return -1;
    return 0;
}

int live_file_read(struct live_file *f, uint64_t off, char *to, size_t len, struct dc_err *err)
{
    const struct tar_entry *e = &f->entry;
    const uint64_t end = DC_MIN(off + len, e->head.len + e->data);

    if (tar_entry_read(e, off, to, len, err) != 0)
        return -1;
    for (uint64_t at = DC_MAX(off, e->head.len), n; at < end; at += n) {
        const struct sparse_extent rest = tar_entry_find_data(e, at - e->head.len);

        n = DC_MIN(end - at, rest.len);
        dc_record_checksum_add(&f->second_read, to + (at - off), (size_t)n, rest.file_offset);
    }
    /* Do not send the rest of a large file that has already changed. */
    return off + len < e->size && e->data > 0 ? check_version(f, err) : 0;
}

int live_file_check(struct live_file *f, struct dc_err *err)
{
    if (!S_ISREG(f->entry.stat.st_mode))
        return 0;
    if (dc_record_checksum_finish(&f->second_read) != f->record.entry.content)
        return fail_changed(err);
    return live_file_revalidate(f->entry.fd, "", err) == 0 ? check_version(f, err) : -1;
}
