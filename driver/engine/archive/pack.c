// SPDX-License-Identifier: Apache-2.0
/* archive/pack.c - streams a directory tree as a tar archive. */
#include "archive/pack.h"

#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "archive/hard_links.h"
#include "archive/pack_entry.h"
#include "archive/safe_paths.h"
#include "base/num.h"
#include "decant/cleanup.h"

#define CHUNK (256 * DC_KIB)

struct level {
    DIR *dir;
    size_t len; /* Length of this directory's path. */
};

struct dc_pack {
    const struct dc_pack_out *out;
    int root;
    struct archive *writer;
    struct archive_entry *entry;
    struct hard_links links; /* Positions are offsets in `link_paths`. */
    struct spool link_paths; /* NUL-terminated. */
    struct dc_left_out left;
    struct level level[DC_PACK_DEPTH_MAX];
    unsigned depth;
    char path[PATH_MAX];
    bool unwanted; /* The consumer has stopped reading. */
    char *chunk;
};

/* --- Output --- */

static la_ssize_t on_archive_output(struct archive *a, void *arg, const void *data, size_t len)
{
    struct dc_pack *p = arg;

    if (!p->unwanted && p->out->put(p->out->arg, data, len))
        return (la_ssize_t)len;
    p->unwanted = true;
    archive_set_error(a, EPIPE, "the reader of the archive has stopped");
    return -1;
}

static int writer_fail(struct dc_pack *p, struct dc_err *err)
{
    const char *text = archive_error_string(p->writer);

    if (p->unwanted)
        return dc_fail(err, DC_CANCELLED, 0, "packing was stopped");
    if (archive_errno(p->writer) == ENOMEM)
        return dc_fail(err, DC_NO_MEMORY, 0, "pack a file");
    return dc_fail(err, DC_UNSUPPORTED, 0, "it cannot be packed: %s",
                   text ? text : "no reason given");
}

/*
 * Warnings are ignored, so that names and link targets in any encoding are stored as raw bytes.
 */
static int write_header(struct dc_pack *p, struct dc_err *err)
{
    int rc = archive_write_header(p->writer, p->entry);

    return rc == ARCHIVE_OK || rc == ARCHIVE_WARN ? 0 : writer_fail(p, err);
}

/* --- File contents --- */

static int write_bytes(struct dc_pack *p, uint64_t len, struct dc_err *err)
{
    if (archive_write_data(p->writer, p->chunk, (size_t)len) != (la_ssize_t)len)
        return writer_fail(p, err);
    return 0;
}

/* libarchive must be fed zeros for holes too, although it does not store them. */
static int write_hole(struct dc_pack *p, uint64_t len, struct dc_err *err)
{
    memset(p->chunk, 0, DC_MIN(len, CHUNK));
    for (uint64_t n; len > 0; len -= n) {
        n = DC_MIN(len, CHUNK);
        if (write_bytes(p, n, err) != 0)
            return -1;
    }
    return 0;
}

static int write_piece(struct dc_pack *p, int fd, uint64_t at, uint64_t len, struct dc_err *err)
{
    while (len > 0) {
        ssize_t n = pread(fd, p->chunk, DC_MIN(len, CHUNK), (off_t)at);

        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return dc_fail(err, DC_REMOTE, errno, "read its bytes at %llu",
                           (unsigned long long)at);
        if (n == 0)
            return dc_fail(err, DC_CHANGED, 0, "it was truncated while it was read");
        if (write_bytes(p, (uint64_t)n, err) != 0)
            return -1;
        at += (uint64_t)n;
        len -= (uint64_t)n;
    }
    return 0;
}

static int write_content(struct dc_pack *p, int fd, uint64_t size, struct dc_err *err)
{
    bool whole = archive_entry_sparse_reset(p->entry) == 0;
    la_int64_t at = 0, len = 0;
    uint64_t done = 0;

    if (whole)
        return write_piece(p, fd, 0, size, err);
    while (archive_entry_sparse_next(p->entry, &at, &len) == ARCHIVE_OK) {
        if (write_hole(p, (uint64_t)at - done, err) != 0 ||
            write_piece(p, fd, (uint64_t)at, (uint64_t)len, err) != 0)
            return -1;
        done = (uint64_t)at + (uint64_t)len;
    }
    return write_hole(p, size - done, err);
}

static bool is_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_size == b->st_size && a->st_mtim.tv_sec == b->st_mtim.tv_sec &&
           a->st_mtim.tv_nsec == b->st_mtim.tv_nsec && a->st_ctim.tv_sec == b->st_ctim.tv_sec &&
           a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static int write_file(struct dc_pack *p, int fd, const struct stat *st, struct dc_err *err)
{
    struct stat now;

    if (pack_add_sparse_map(p->entry, fd, (uint64_t)st->st_size, err) != 0 ||
        write_header(p, err) != 0 || write_content(p, fd, (uint64_t)st->st_size, err) != 0)
        return -1;
    if (fstat(fd, &now) != 0 || !is_unchanged(st, &now))
        return dc_fail(err, DC_CHANGED, 0, "it changed while it was read");
    return 0;
}

/* --- An entry of each kind --- */

/* If the inode has already been archived, writes a hard link entry and sets *ret_linked. */
static int write_link(struct dc_pack *p, const struct stat *st, bool *ret_linked,
                      struct dc_err *err)
{
    const uint64_t end = spool_length(&p->link_paths);
    char first[PATH_MAX];
    uint64_t at;

    if (!is_hard_linked(st))
        return 0;
    if (hard_links_track(&p->links, st, end, &at, err) != 0)
        return -1;
    if (at == end)
        return spool_append(&p->link_paths, p->path, strlen(p->path) + 1, err);
    if (spool_read(&p->link_paths, at, first, DC_MIN(sizeof first, end - at), err) != 0)
        return -1;
    archive_entry_set_hardlink(p->entry, first);
    archive_entry_set_size(p->entry, 0);
    *ret_linked = true;
    return write_header(p, err);
}

static int write_symlink(struct dc_pack *p, int dir, const char *name, struct dc_err *err)
{
    char to[PATH_MAX];

    if (pack_read_symlink(dir, name, to, err) != 0)
        return -1;
    archive_entry_set_symlink(p->entry, to);
    return write_header(p, err);
}

static int enter_level(struct dc_pack *p, int fd, struct dc_err *err)
{
    int own = openat(fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = own < 0 ? NULL : fdopendir(own);

    if (!dir) {
        int sys = errno;

        dc_close_at(&own);
        return dc_fail(err, tree_source_error_kind(sys), sys, "open the directory");
    }
    p->level[p->depth++] = (struct level){dir, strlen(p->path)};
    return 0;
}

static int write_dir(struct dc_pack *p, int fd, struct dc_err *err)
{
    if (p->depth == DC_PACK_DEPTH_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "it is more than %d directories deep: move it to a higher directory, or "
                       "clone the volume with its CSI driver",
                       DC_PACK_DEPTH_MAX);
    return write_header(p, err) == 0 ? enter_level(p, fd, err) : -1;
}

static int write_entry(struct dc_pack *p, int dir, const char *name, struct stat *st,
                       struct dc_err *err)
{
    dc_autoclose int fd = -1;
    bool linked = false;

    archive_entry_clear(p->entry);
    archive_entry_set_pathname(p->entry, p->path);
    if (pack_open(dir, name, st, &fd, err) != 0)
        return -1;
    pack_stat(p->entry, st);
    if (pack_attributes(p->entry, dir, name, &p->left, err) != 0)
        return -1;
    if (write_link(p, st, &linked, err) != 0)
        return -1;
    if (linked)
        return 0;
    if (S_ISREG(st->st_mode))
        return write_file(p, fd, st, err);
    if (S_ISDIR(st->st_mode))
        return write_dir(p, fd, err);
    return S_ISLNK(st->st_mode) ? write_symlink(p, dir, name, err) : write_header(p, err);
}

/* --- The whole tree --- */

static bool is_left_out(struct dc_pack *p, const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
           (p->depth == 1 && dc_is_unused_lost_found(p->root, name, &p->left));
}

static int pack_directory_entry(struct dc_pack *p, int dir, const char *name,
                                struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];
    struct stat st;

    size_t len = p->level[p->depth - 1].len;
    size_t add = strlen(name);

    if (len + add + 2 > sizeof p->path)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%s: the path to it has more than %zu bytes",
                       entry_path_show(name, show), sizeof p->path - 1);
    p->path[len] = '/';
    memcpy(p->path + len + 1, name, add + 1);
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, tree_source_error_kind(errno), errno, "stat %s",
                       entry_path_show(p->path, show));
    if (S_ISSOCK(st.st_mode)) {
        dc_left_out_add(&p->left, DC_LEFT_SOCKET, NULL, p->path);
        return 0;
    }
    if (write_entry(p, dir, name, &st, err) == 0)
        return 0;
    return err->kind == DC_CANCELLED ? -1 : dc_wrap(err, "%s", entry_path_show(p->path, show));
}

/* Archives the next entry of the current directory, or returns to its parent. */
static int pack_next_entry(struct dc_pack *p, struct dc_err *err)
{
    struct level *l = &p->level[p->depth - 1];

    errno = 0;
    const struct dirent *d = readdir(l->dir);
    if (!d && errno != 0)
        return dc_fail(err, DC_REMOTE, errno, "read a directory of the volume");
    if (d)
        return is_left_out(p, d->d_name)
                   ? 0
                   : pack_directory_entry(p, dirfd(l->dir), d->d_name, err);
    (void)closedir(l->dir);
    p->depth--;
    return 0;
}

static int write_tree(struct dc_pack *p, struct dc_err *err)
{
    struct stat st;

    memcpy(p->path, ".", 2);
    if (fstat(p->root, &st) != 0)
        return dc_fail(err, tree_source_error_kind(errno), errno, "stat the volume");
    if (write_entry(p, p->root, ".", &st, err) != 0)
        return -1;
    while (p->depth > 0)
        if (pack_next_entry(p, err) != 0)
            return -1;
    return archive_write_close(p->writer) == ARCHIVE_OK ? 0 : writer_fail(p, err);
}

static int writer_open(struct dc_pack *p, struct dc_err *err)
{
    p->writer = archive_write_new();
    p->entry = archive_entry_new();
    p->chunk = malloc(CHUNK);
    if (!p->writer || !p->entry || !p->chunk)
        return dc_fail(err, DC_NO_MEMORY, 0, "set up the tar writer");
    if (archive_write_set_format_pax(p->writer) != ARCHIVE_OK ||
        archive_write_set_options(p->writer, "hdrcharset=BINARY") != ARCHIVE_OK ||
        archive_write_set_bytes_per_block(p->writer, (int)(64 * DC_KIB)) != ARCHIVE_OK ||
        archive_write_set_bytes_in_last_block(p->writer, 1) != ARCHIVE_OK ||
        archive_write_open(p->writer, p, NULL, on_archive_output, NULL) != ARCHIVE_OK)
        return writer_fail(p, err);
    return 0;
}

int dc_pack_write(const char *directory, const char *spill_dir, const struct dc_pack_out *out,
                  char ret_left_out[DC_LEFT_OUT_SIZE], struct dc_err *err)
{
    dc_autoclose int root = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (root < 0)
        return dc_fail(err, tree_source_error_kind(errno), errno, "open %s", directory);
    struct dc_pack p = {.out = out,
                        .root = root,
                        .links.inodes = spool_in_spill_dir(spill_dir),
                        .link_paths = spool_in_spill_dir(spill_dir)};
    locale_t plain = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    locale_t before = plain ? uselocale(plain) : (locale_t)0;
    const int rc = writer_open(&p, err) == 0 ? write_tree(&p, err) : -1;

    while (p.depth > 0)
        (void)closedir(p.level[--p.depth].dir);
    /* Otherwise freeing the writer would add a valid end marker to a truncated archive. */
    p.unwanted = true;
    archive_entry_free(p.entry);
    /* After a fatal error, archive_write_free() alone leaks the writer's block buffer. */
    if (p.writer)
        (void)archive_write_close(p.writer);
    (void)archive_write_free(p.writer);
    hard_links_done(&p.links);
    spool_done(&p.link_paths);
    free(p.chunk);
    if (plain) {
        (void)uselocale(before);
        freelocale(plain);
    }
    dc_left_out_text(&p.left, ret_left_out);
    return rc;
}
