// SPDX-License-Identifier: Apache-2.0
/* archive/virtual_entry.c - generates a file's tar header, and reads its data extents. */
#include "archive/virtual_entry.h"

#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "archive/pack_entry.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"

static int add_attributes(const struct tar_entry_spec *spec, struct tar_entry *e,
                          struct dc_err *err)
{
    const bool is_open = e->fd >= 0;

    e->attributes = spec->attributes != FILE_ATTRIBUTES_UNKNOWN
                        ? spec->attributes
                        : read_ahead_find_attributes(spec->ahead, spec->path, &e->stat);
    if (e->attributes == FILE_ATTRIBUTES_NONE)
        return 0;
    const struct attribute_source source = {
        .dir = is_open ? e->fd : spec->dir,
        .name = is_open ? NULL : spec->name,
        .asks_parent = dc_broker() && !(is_open && e->attributes == FILE_ATTRIBUTES_VISIBLE)};
    return pack_attributes(e->entry, &source, spec->link ? NULL : spec->left, err);
}

int tar_entry_open(const struct tar_entry_spec *spec, struct tar_entry *ret, struct dc_err *err)
{
    struct archive_entry *e = archive_entry_new();
    char to[PATH_MAX];

    *ret = (struct tar_entry){.entry = e, .fd = -1};
    if (!e)
        return dc_fail(err, DC_NO_MEMORY, 0, "a tar header");
    if (spec->stat)
        ret->stat = *spec->stat;
    else if (fstatat(spec->dir, spec->name, &ret->stat, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, DC_REMOTE, errno, "stat it");
    if (pack_open(spec->dir, spec->name, &ret->stat, &ret->fd, err) != 0)
        return -1;
    archive_entry_set_pathname(e, spec->path);
    pack_stat(e, &ret->stat);
    if (add_attributes(spec, ret, err) != 0)
        return -1;
    if (spec->link) {
        archive_entry_set_hardlink(e, spec->link);
        archive_entry_set_size(e, 0);
    } else if (S_ISLNK(ret->stat.st_mode)) {
        if (pack_read_symlink(spec->dir, spec->name, to, err) != 0)
            return -1;
        archive_entry_set_symlink(e, to);
    }
    return 0;
}

void tar_entry_close(struct tar_entry *e)
{
    archive_entry_free(e->entry);
    dc_close_at(&e->fd);
    dc_buf_free(&e->head);
    sparse_map_done(&e->map);
    *e = (struct tar_entry){.fd = -1};
}

int tar_entry_write_header(struct tar_entry *e, struct pax_writer *w, struct dc_err *err)
{
    if (pax_header_write(w, e->entry, &e->map, &e->head, err) != 0)
        return -1;
    e->data = sparse_map_get_data_bytes(&e->map, (uint64_t)archive_entry_size(e->entry));
    e->size = e->head.len + dc_align_up(e->data, TAR_ENTRY_BLOCK);
    return 0;
}

int tar_entry_map_and_write_header(struct tar_entry *e, struct pax_writer *w,
                                   unsigned fs_traits, struct dc_err *err)
{
    if (archive_entry_size(e->entry) > 0 &&
        sparse_map_find(e->fd, &e->stat, fs_traits, &e->map, err) != 0)
        return -1;
    return tar_entry_write_header(e, w, err);
}

/* --- Reading an entry --- */

static int read_file(int fd, uint64_t at, char *to, size_t len, struct dc_err *err)
{
    size_t done = dc_file_read_at(fd, to, len, at);

    if (done == len)
        return 0;
    if (errno == 0)
        return dc_fail(err, DC_CHANGED, 0, "it was truncated while it was read");
    return dc_fail(err, DC_REMOTE, errno, "read its bytes at %llu",
                   (unsigned long long)(at + done));
}

static int compare_offset_to_extent(const void *key, const void *item)
{
    const uint64_t off = *(const uint64_t *)key;
    const struct sparse_extent *extent = item;

    return off < extent->data_offset ? -1 : off >= extent->data_offset + extent->len;
}

struct sparse_extent tar_entry_find_data(const struct tar_entry *e, uint64_t off)
{
    if (e->map.count == 0)
        return (struct sparse_extent){off, off, e->data - off};
    const struct sparse_extent *extent =
        bsearch(&off, e->map.extents, e->map.count, sizeof *extent, compare_offset_to_extent);
    const uint64_t skipped = off - extent->data_offset;

    return (struct sparse_extent){extent->file_offset + skipped, off, extent->len - skipped};
}

/* Reads file data. off counts only data extents, not holes. */
static int read_data(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                     struct dc_err *err)
{
    for (size_t n; len > 0; to += n, len -= n, off += n) {
        const struct sparse_extent rest = tar_entry_find_data(e, off);

        n = (size_t)DC_MIN(len, rest.len);
        if (read_file(e->fd, rest.file_offset, to, n, err) != 0)
            return -1;
    }
    return 0;
}

int tar_entry_read(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                   struct dc_err *err)
{
    size_t n = off < e->head.len ? (size_t)DC_MIN(len, e->head.len - off) : 0;

    if (n > 0)
        memcpy(to, e->head.data + off, n);
    off += n;
    to += n;
    len -= n;
    uint64_t at = off - e->head.len; /* This may wrap around, but only if len is 0. */
    n = len > 0 && at < e->data ? (size_t)DC_MIN(len, e->data - at) : 0;
    if (n > 0 && read_data(e, at, to, n, err) != 0)
        return -1;
    memset(to + n, 0, len - n);
    return 0;
}

int tar_entry_fail_changed(struct dc_err *err)
{
    return dc_fail(
        err, DC_CHANGED, 0,
        "it changed while the volume was read; stop what writes to it, and try again");
}

static bool is_same_time(struct timespec a, struct timespec b)
{
    return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

int tar_entry_check_unchanged(const struct tar_entry *e, struct dc_err *err)
{
    struct stat now;

    if (!S_ISREG(e->stat.st_mode))
        return 0;
    if (fstat(e->fd, &now) != 0)
        return dc_fail(err, DC_REMOTE, errno, "stat it");
    const bool is_same = now.st_size == e->stat.st_size && now.st_nlink == e->stat.st_nlink &&
                         is_same_time(now.st_mtim, e->stat.st_mtim) &&
                         is_same_time(now.st_ctim, e->stat.st_ctim);
    return is_same ? 0 : tar_entry_fail_changed(err);
}
