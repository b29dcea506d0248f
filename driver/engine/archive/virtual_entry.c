// SPDX-License-Identifier: Apache-2.0
/* archive/virtual_entry.c - generates a file's tar header, and reads its data extents. */
#include "archive/virtual_entry.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "archive/pack_entry.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

static la_ssize_t append_header_bytes(struct archive *a, void *arg, const void *data,
                                      size_t len)
{
    struct tar_entry *e = arg;

    if (e->has_head)
        return -1;
    if (e->head_cap - e->head_len < len) {
        size_t cap = DC_MAX(2 * e->head_cap, e->head_len + len);
        char *more = realloc(e->head, cap);

        if (!more) {
            archive_set_error(a, ENOMEM, "out of memory");
            return -1;
        }
        e->head = more;
        e->head_cap = cap;
    }
    memcpy(e->head + e->head_len, data, len);
    e->head_len += len;
    return (la_ssize_t)len;
}

static void free_writer(struct archive **a)
{
    if (*a)
        (void)archive_write_free(*a);
}

static bool is_ascii(const char *text)
{
    while (text && *text > 0)
        text++;
    return !text || !*text;
}

/*
 * Returns whether all names are ASCII. Only other entries get hdrcharset=BINARY, because GNU
 * tar warns about it.
 */
static bool has_plain_names(struct archive_entry *e)
{
    return is_ascii(archive_entry_pathname(e)) && is_ascii(archive_entry_symlink(e)) &&
           is_ascii(archive_entry_hardlink(e));
}

/*
 * Generates the header. libarchive emits the sparse map on the first data write, so do an empty
 * one.
 */
static int generate_header(struct tar_entry *e, struct dc_err *err)
{
    DC_AUTO(free_writer) struct archive *a = archive_write_new();

    if (!a)
        return dc_fail(err, DC_NO_MEMORY, 0, "a tar header");
    bool made = archive_write_set_format_pax(a) == ARCHIVE_OK &&
                (has_plain_names(e->entry) ||
                 archive_write_set_options(a, "hdrcharset=BINARY") == ARCHIVE_OK) &&
                archive_write_set_bytes_per_block(a, 0) == ARCHIVE_OK &&
                archive_write_open(a, e, NULL, append_header_bytes, NULL) == ARCHIVE_OK &&
                archive_write_header(a, e->entry) >= ARCHIVE_WARN &&
                (e->fd < 0 || archive_write_data(a, "", 0) >= 0);
    const char *text = archive_error_string(a);
    /*
     * Reject further output, since freeing the writer would emit zeros for the file's contents.
     */
    e->has_head = true;
    if (made)
        return 0;
    return dc_fail(err, archive_errno(a) == ENOMEM ? DC_NO_MEMORY : DC_UNSUPPORTED, 0,
                   "it cannot be packed: %s", text ? text : "no reason given");
}

static int measure_file_data(struct tar_entry *e, const struct stat *st, struct dc_err *err)
{
    uint64_t size = (uint64_t)st->st_size;
    la_int64_t at, len;

    if (pack_add_sparse_map(e->entry, e->fd, size, err) != 0)
        return -1;
    const size_t n = (size_t)archive_entry_sparse_reset(e->entry);
    if (n == 0) {
        e->data = size;
        return 0;
    }
    e->extents = calloc(n, sizeof *e->extents);
    if (!e->extents)
        return dc_fail(err, DC_NO_MEMORY, 0, "a sparse map");
    while (archive_entry_sparse_next(e->entry, &at, &len) == ARCHIVE_OK) {
        e->extents[e->n_extents++] = (struct tar_extent){(uint64_t)at, e->data, (uint64_t)len};
        e->data += (uint64_t)len;
    }
    return 0;
}

static int fill_entry_metadata(struct tar_entry *e, int dir, const char *name, const char *link,
                               struct dc_left_out *left, struct dc_err *err)
{
    struct stat st;
    char to[PATH_MAX];

    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        pack_open(dir, name, &st, &e->fd, err) != 0)
        return err->kind != DC_OK ? -1 : dc_fail(err, DC_REMOTE, errno, "stat it");
    e->stat = st;
    pack_stat(e->entry, &st);
    if (pack_attributes(e->entry, dir, name, link ? NULL : left, err) != 0)
        return -1;
    if (link) {
        archive_entry_set_hardlink(e->entry, link);
        archive_entry_set_size(e->entry, 0);
    } else if (S_ISLNK(st.st_mode)) {
        if (pack_read_symlink(dir, name, to, err) != 0)
            return -1;
        archive_entry_set_symlink(e->entry, to);
    } else if (S_ISREG(st.st_mode)) {
        return measure_file_data(e, &st, err);
    }
    return 0;
}

int tar_entry_open(int dir, const char *name, const char *path, const char *link,
                   struct dc_left_out *left, struct tar_entry *ret, struct dc_err *err)
{
    *ret = (struct tar_entry){.entry = archive_entry_new(), .fd = -1};
    if (!ret->entry)
        return dc_fail(err, DC_NO_MEMORY, 0, "a tar header");
    archive_entry_set_pathname(ret->entry, path);
    if (fill_entry_metadata(ret, dir, name, link, left, err) != 0 ||
        generate_header(ret, err) != 0)
        return -1;
    archive_entry_sparse_clear(ret->entry);
    ret->size =
        ret->head_len + (ret->data + TAR_ENTRY_BLOCK - 1) / TAR_ENTRY_BLOCK * TAR_ENTRY_BLOCK;
    return 0;
}

void tar_entry_close(struct tar_entry *e)
{
    archive_entry_free(e->entry);
    dc_close_at(&e->fd);
    free(e->head);
    free(e->extents);
    *e = (struct tar_entry){.fd = -1};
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
    const struct tar_extent *extent = item;

    return off < extent->data_offset ? -1 : off >= extent->data_offset + extent->len;
}

/* Reads file data. off counts only data extents, not holes. */
static int read_data(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                     struct dc_err *err)
{
    if (!e->extents)
        return read_file(e->fd, off, to, len, err);
    const struct tar_extent *extent =
        bsearch(&off, e->extents, e->n_extents, sizeof *extent, compare_offset_to_extent);

    for (; len > 0; extent++) {
        const uint64_t skipped = off - extent->data_offset;
        const size_t n = (size_t)DC_MIN(len, extent->len - skipped);

        if (read_file(e->fd, extent->file_offset + skipped, to, n, err) != 0)
            return -1;
        to += n;
        len -= n;
        off += n;
    }
    return 0;
}

int tar_entry_read(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                   struct dc_err *err)
{
    size_t n = off < e->head_len ? (size_t)DC_MIN(len, e->head_len - off) : 0;

    if (n > 0)
        memcpy(to, e->head + off, n);
    off += n;
    to += n;
    len -= n;
    uint64_t at = off - e->head_len; /* This may wrap around, but only if len is 0. */
    n = len > 0 && at < e->data ? (size_t)DC_MIN(len, e->data - at) : 0;
    if (n > 0 && read_data(e, at, to, n, err) != 0)
        return -1;
    memset(to + n, 0, len - n);
    return 0;
}

bool tar_entry_is_current(const struct tar_entry *e)
{
    struct stat now;

    return fstat(e->fd, &now) == 0 && now.st_size == e->stat.st_size &&
           now.st_nlink == e->stat.st_nlink && now.st_ctim.tv_sec == e->stat.st_ctim.tv_sec &&
           now.st_ctim.tv_nsec == e->stat.st_ctim.tv_nsec;
}
