// SPDX-License-Identifier: Apache-2.0
/* archive/tar_entry.c - see tar_entry.h. */
#include "archive/tar_entry.h"

#include <archive.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/pack_entry.h"
#include "base/files.h"
#include "base/num.h"
#include "decant/cleanup.h"

#define BLOCK 512u

static la_ssize_t add_head(struct archive *a, void *arg, const void *data, size_t len)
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

/* Whether names are what everybody reads alike: GNU tar warns of each that is said to be bytes. */
static bool has_plain_names(struct archive_entry *e)
{
    return is_ascii(archive_entry_pathname(e)) && is_ascii(archive_entry_symlink(e)) &&
           is_ascii(archive_entry_hardlink(e));
}

/* The list of holes comes with the first byte, and so without any, too. */
static int make_head(struct tar_entry *e, struct dc_err *err)
{
    DC_AUTO(free_writer) struct archive *a = archive_write_new();

    if (!a)
        return dc_fail(err, DC_NO_MEMORY, 0, "a tar header");
    bool made = archive_write_set_format_pax(a) == ARCHIVE_OK &&
                (has_plain_names(e->entry) ||
                 archive_write_set_options(a, "hdrcharset=BINARY") == ARCHIVE_OK) &&
                archive_write_set_bytes_per_block(a, 0) == ARCHIVE_OK &&
                archive_write_open(a, e, NULL, add_head, NULL) == ARCHIVE_OK &&
                archive_write_header(a, e->entry) >= ARCHIVE_WARN &&
                (e->fd < 0 || archive_write_data(a, "", 0) >= 0);
    const char *text = archive_error_string(a);
    e->has_head = true; /* freed, the writer would add zeros for the file's bytes */
    if (made)
        return 0;
    return dc_fail(err, archive_errno(a) == ENOMEM ? DC_NO_MEMORY : DC_UNSUPPORTED, 0,
                   "it cannot be packed: %s", text ? text : "no reason given");
}

static int take_file(struct tar_entry *e, const struct stat *st, struct dc_err *err)
{
    uint64_t size = (uint64_t)st->st_size;
    la_int64_t at, len;

    if (pack_holes(e->entry, e->fd, size, err) != 0)
        return -1;
    if (archive_entry_sparse_reset(e->entry) == 0) {
        e->data = size;
        return 0;
    }
    while (archive_entry_sparse_next(e->entry, &at, &len) == ARCHIVE_OK)
        e->data += (uint64_t)len;
    return 0;
}

static int describe(struct tar_entry *e, int dir, const char *name, const char *link,
                    struct dc_left_out *left, struct dc_err *err)
{
    struct stat st;
    char to[PATH_MAX];

    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        pack_open(dir, name, &st, &e->fd, err) != 0)
        return err->kind != DC_OK ? -1 : dc_fail(err, DC_REMOTE, errno, "look at it");
    pack_stat(e->entry, &st);
    if (pack_attributes(e->entry, dir, name, link ? NULL : left, err) != 0)
        return -1;
    if (link) {
        archive_entry_set_hardlink(e->entry, link);
        archive_entry_set_size(e->entry, 0);
    } else if (S_ISLNK(st.st_mode)) {
        if (pack_symlink(dir, name, to, err) != 0)
            return -1;
        archive_entry_set_symlink(e->entry, to);
    } else if (S_ISREG(st.st_mode)) {
        return take_file(e, &st, err);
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
    if (describe(ret, dir, name, link, left, err) != 0 || make_head(ret, err) != 0)
        return -1;
    ret->size = ret->head_len + (ret->data + BLOCK - 1) / BLOCK * BLOCK;
    return 0;
}

void tar_entry_close(struct tar_entry *e)
{
    archive_entry_free(e->entry);
    dc_close_at(&e->fd);
    free(e->head);
    *e = (struct tar_entry){.fd = -1};
}

/* --- Its bytes --- */

static int read_file(int fd, uint64_t at, char *to, size_t len, struct dc_err *err)
{
    size_t done = dc_file_read_at(fd, to, len, at);

    if (done == len)
        return 0;
    if (errno == 0)
        return dc_fail(err, DC_CHANGED, 0, "it became shorter while it was read");
    return dc_fail(err, DC_REMOTE, errno, "read its bytes at %llu",
                   (unsigned long long)(at + done));
}

/* off and len: of what it has between its holes. */
static int read_data(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                     struct dc_err *err)
{
    la_int64_t at = 0, has = 0;

    if (archive_entry_sparse_reset(e->entry) == 0)
        return read_file(e->fd, off, to, len, err);
    while (len > 0 && archive_entry_sparse_next(e->entry, &at, &has) == ARCHIVE_OK) {
        if (off >= (uint64_t)has) {
            off -= (uint64_t)has;
            continue;
        }
        size_t n = (size_t)DC_MIN(len, (uint64_t)has - off);
        if (read_file(e->fd, (uint64_t)at + off, to, n, err) != 0)
            return -1;
        to += n;
        len -= n;
        off = 0;
    }
    return 0;
}

int tar_entry_read(const struct tar_entry *e, uint64_t off, char *to, size_t len,
                   struct dc_err *err)
{
    size_t n = off < e->head_len ? (size_t)DC_MIN(len, e->head_len - off) : 0;

    memcpy(to, e->head + DC_MIN(off, e->head_len), n);
    off += n;
    to += n;
    len -= n;
    uint64_t at = off - e->head_len; /* of no use if len is 0 */
    n = len > 0 && at < e->data ? (size_t)DC_MIN(len, e->data - at) : 0;
    if (n > 0 && read_data(e, at, to, n, err) != 0)
        return -1;
    memset(to + n, 0, len - n);
    return 0;
}
