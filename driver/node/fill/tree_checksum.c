// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/tree_checksum.c - checksums a directory tree by adding up one hash per entry, so
 * that the order of entries does not matter.
 */
#include "node/fill/tree_checksum.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/pack_entry.h"
#include "archive/tree_walk.h"
#include "archive/xattrs.h"
#include "base/err.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

#define BLOCK  4096u
#define BUFFER (256 * DC_KIB)

struct walk {
    const struct dc_tree_sum_spec *spec;
    struct dc_tree_summary summary;
    int dir;          /* The current entry's directory. */
    int fd;           /* The current entry if its data has been read, and otherwise -1. */
    const char *path; /* The current entry: "" for the root, and otherwise "/a/b". */
    char buf[BUFFER];
    char attribute_names[XATTR_SIZE_MAX];
};

/*
 * Hashed for each entry, followed by its path and any link target. Checksums are stored, so
 * this layout must not change.
 */
struct entry_record {
    uint64_t kind, size, lo, hi; /* Little-endian. */
};

static int fail_entry(const char *action, struct dc_err *err)
{
    const int sys = errno;

    return dc_fail(err, sys == ENOENT ? DC_CHANGED : dc_file_error_kind(sys), sys, "%s",
                   action);
}

static int report_progress(const struct walk *w, uint64_t bytes, struct dc_err *err)
{
    return w->spec->should_continue(w->spec->arg, bytes)
               ? 0
               : dc_fail(err, DC_CANCELLED, 0, "reading the volume was cancelled");
}

static int sum_file(struct walk *w, int fd, uint64_t size, struct dc_sum *ret,
                    struct dc_err *err)
{
    for (uint64_t at = 0; at < size;) {
        /* Zeros do not count, so the holes of a small file may as well be read. */
        const off_t data = size > BUFFER ? lseek(fd, (off_t)at, SEEK_DATA) : 0;

        if (data < 0 && errno == ENXIO)
            break;
        at = data < 0 ? at : dc_align_down((uint64_t)data, BLOCK);
        const size_t len = (size_t)DC_MIN(size - at, BUFFER);
        const ssize_t n = pread(fd, w->buf, len, (off_t)at);
        if (n != (ssize_t)len)
            return dc_fail(err, DC_DEVICE, n < 0 ? errno : 0, "read a file of the volume");
        dc_sum_add(ret, at, w->buf, len, BLOCK);
        (void)posix_fadvise(fd, (off_t)at, (off_t)len, POSIX_FADV_DONTNEED);
        at += len;
        if (report_progress(w, len, err) != 0)
            return -1;
    }
    return 0;
}

static int find_file_sum(struct walk *w, const char *name, struct stat *st, struct dc_sum *ret,
                         struct dc_err *err)
{
    struct dc_content_sum known;

    if (strcmp(w->path, "/" DC_IMAGE_NAME) == 0 &&
        dc_content_sum_parse(w->spec->disk_sum, &known) && known.block == BLOCK) {
        *ret = known.sum;
        return 0;
    }
    if (pack_open(w->dir, name, st, &w->fd, err) != 0)
        return -1;
    return sum_file(w, w->fd, (uint64_t)st->st_size, ret, err);
}

/* Starts the buffer with `head` and the entry's path. Returns their length. */
static size_t begin_record(struct walk *w, const void *head, size_t head_len)
{
    const size_t path_size = strlen(w->path) + 1;

    memcpy(w->buf, head, head_len);
    memcpy(w->buf + head_len, w->path, path_size);
    return head_len + path_size;
}

static void add_record(struct walk *w, enum dc_tree_aspect aspect, size_t len)
{
    dc_sum_add(&w->summary.sums[aspect], 0, w->buf, len, (uint32_t)len);
}

static int add_contents(struct walk *w, const char *name, struct stat *st, struct dc_err *err)
{
    const bool is_file = S_ISREG(st->st_mode);
    struct dc_sum content = {0};

    if (is_file && w->spec->reads_data && find_file_sum(w, name, st, &content, err) != 0)
        return -1;
    const struct entry_record head = {htole64(st->st_mode & S_IFMT),
                                      htole64(is_file ? (uint64_t)st->st_size : 0),
                                      htole64(content.lo), htole64(content.hi)};
    const size_t len = begin_record(w, &head, sizeof head);
    const ssize_t n =
        S_ISLNK(st->st_mode) ? readlinkat(w->dir, name, w->buf + len, PATH_MAX) : 0;

    if (n < 0)
        return fail_entry("read the link", err);
    add_record(w, DC_TREE_CONTENTS, len + (size_t)n);
    return 0;
}

static void hash_numbers(struct walk *w, enum dc_tree_aspect aspect, uint64_t a, uint64_t b)
{
    const uint64_t head[] = {htole64(a), htole64(b)};

    add_record(w, aspect, begin_record(w, head, sizeof head));
}

static void add_metadata(struct walk *w, const struct stat *st)
{
    const bool is_device = S_ISCHR(st->st_mode) || S_ISBLK(st->st_mode);
    const uint64_t allocated = (uint64_t)st->st_blocks * 512;

    w->summary.entries++;
    if (S_ISREG(st->st_mode))
        w->summary.bytes += DC_MIN(allocated, dc_align_up((uint64_t)st->st_size, BLOCK)) /
                            DC_MAX(st->st_nlink, 1u);
    if (S_ISREG(st->st_mode) && strcmp(w->path, "/" DC_IMAGE_NAME) == 0)
        w->summary.disk_holes =
            (uint64_t)st->st_size - DC_MIN(allocated, (uint64_t)st->st_size);
    hash_numbers(w, DC_TREE_OWNERS, st->st_uid, st->st_gid);
    hash_numbers(w, DC_TREE_TIMES, (uint64_t)st->st_mtime, 0);
    /*
     * Skip the modes of symbolic links and the link counts of directories, which depend on the
     * file system.
     */
    if (!S_ISLNK(st->st_mode))
        hash_numbers(w, DC_TREE_MODES, st->st_mode, is_device ? st->st_rdev : 0);
    if (!S_ISDIR(st->st_mode))
        hash_numbers(w, DC_TREE_LINKS, st->st_nlink, 0);
}

/*
 * Whether the attribute belongs to the workload. Others, such as system.nfs4_acl, security.ima
 * and btrfs.compression, are maintained by the storage or the node.
 */
static bool is_workload_attribute(const char *name)
{
    const enum attribute_kind kind = attribute_kind_of(name);

    return kind == ATTRIBUTE_OTHER ? strncmp(name, "trusted.", strlen("trusted.")) == 0
                                   : kind != ATTRIBUTE_IMPLIED;
}

static ssize_t read_attribute(const struct walk *w, const char *file, const char *name,
                              char *ret)
{
    return w->fd >= 0 ? attribute_read(w->fd, NULL, name, ret)
                      : attribute_read(w->dir, file, name, ret);
}

static int add_attributes(struct walk *w, const char *file, struct dc_err *err)
{
    const char *names = w->attribute_names;
    const ssize_t names_len = read_attribute(w, file, "", w->attribute_names);

    if (names_len < 0)
        return errno == EOPNOTSUPP ? 0 : fail_entry("list its attributes", err);
    for (const char *name = names; name < names + names_len; name += strlen(name) + 1) {
        if (!is_workload_attribute(name))
            continue;
        const size_t len = begin_record(w, name, strlen(name) + 1);
        const ssize_t n = read_attribute(w, file, name, w->buf + len);
        if (n >= 0)
            add_record(w, DC_TREE_ATTRIBUTES, len + (size_t)n);
        else if (errno != ENODATA)
            return fail_entry("read its attributes", err);
    }
    return 0;
}

static int add_entry(void *arg, struct walk_entry *e, struct dc_err *err)
{
    struct walk *w = arg;

    w->dir = e->dir;
    w->path = e->path + strlen(".");
    const bool is_read = report_progress(w, 0, err) == 0 &&
                         add_contents(w, e->name, &e->stat, err) == 0 &&
                         (!w->spec->reads_attributes || add_attributes(w, e->name, err) == 0);
    dc_close_at(&w->fd);
    if (!is_read)
        return -1;
    add_metadata(w, &e->stat);
    return 0;
}

int dc_tree_summarise(const struct dc_tree_sum_spec *spec, struct dc_tree_summary *ret,
                      struct dc_err *err)
{
    DC_AUTO(tree_close) struct tree root = {.root = -1, .cached_dir = -1};
    dc_autofree struct walk *w = calloc(1, sizeof *w);
    const struct walk_spec walk = {.root = &root,
                                   .visit = add_entry,
                                   .arg = w,
                                   .skips_system_entries = spec->skips_system_entries,
                                   .reads_ahead = spec->reads_data ? READ_AHEAD_CONTENTS
                                                                   : READ_AHEAD_METADATA};

    if (!w)
        return dc_fail(err, DC_NO_MEMORY, 0, "checksum the volume");
    w->spec = spec;
    w->fd = -1;
    if (tree_open(spec->directory, &root, err) != 0)
        return tree_convert_to_source_error(err);
    if (tree_walk(&walk, err) != 0)
        return -1;
    *ret = w->summary;
    return 0;
}

void dc_tree_summary_write_content_sum(const struct dc_tree_summary *summary,
                                       char ret[DC_CONTENT_SUM_TEXT])
{
    dc_content_sum_write(&(struct dc_content_sum){BLOCK, summary->sums[DC_TREE_CONTENTS]}, ret);
}

int dc_content_sum_compare(const char *found, const char *expected, struct dc_err *err)
{
    struct dc_content_sum is, was;

    if (!dc_content_sum_parse(found, &is) || !dc_content_sum_parse(expected, &was) ||
        is.block != was.block || dc_sum_same(&is.sum, &was.sum))
        return 0;
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "the source volume has changed since it was populated: its checksum is %s, "
                  "expected %s; check its storage",
                  found, expected);
    return dc_err_set_checksum_differs(err);
}
