// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/tree_checksum.c - checksums a directory tree by adding up one hash per entry, so
 * that the order of entries does not matter.
 */
#include "node/fill/tree_checksum.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

#define BLOCK  4096u
#define BUFFER (256 * DC_KIB)

struct walk {
    const struct dc_tree_sum_spec *spec;
    char *buf;
    struct dc_sum sum;
};

/*
 * Hashed for each entry, followed by its path and any link target. Checksums are stored, so
 * this layout must not change.
 */
struct record {
    uint64_t kind, size, lo, hi; /* Little-endian. */
};

static int sum_file(const struct walk *w, const FTSENT *e, struct dc_sum *ret,
                    struct dc_err *err)
{
    dc_autoclose int fd = open(e->fts_path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    const uint64_t size = (uint64_t)e->fts_statp->st_size;

    if (fd < 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "open a file of the volume");
    for (uint64_t at = 0; at < size;) {
        const off_t data = lseek(fd, (off_t)at, SEEK_DATA);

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
        if (!w->spec->should_continue(w->spec->arg, len))
            return dc_fail(err, DC_CANCELLED, 0, "reading the volume was cancelled");
    }
    return 0;
}

static int find_file_sum(const struct walk *w, const FTSENT *e, struct dc_sum *ret,
                         struct dc_err *err)
{
    struct dc_content_sum known;

    if (e->fts_level != 1 || strcmp(e->fts_name, DC_IMAGE_NAME) != 0 ||
        !dc_content_sum_parse(w->spec->disk_sum, &known) || known.block != BLOCK)
        return sum_file(w, e, ret, err);
    *ret = known.sum;
    return 0;
}

static int add_entry(struct walk *w, const FTSENT *e, struct dc_err *err)
{
    const char *path = e->fts_path + strlen(w->spec->directory);
    const bool is_file = e->fts_info == FTS_F;
    struct dc_sum content = {0};

    if (e->fts_info == FTS_DNR || e->fts_info == FTS_ERR || e->fts_info == FTS_NS)
        return dc_fail(err, dc_file_error_kind(e->fts_errno), e->fts_errno, "list the volume");
    if (is_file && find_file_sum(w, e, &content, err) != 0)
        return -1;
    const struct record head = {htole64(e->fts_statp->st_mode & S_IFMT),
                                htole64(is_file ? (uint64_t)e->fts_statp->st_size : 0),
                                htole64(content.lo), htole64(content.hi)};
    /* The path fits in the buffer, because fts(3) stores its length in 16 bits. */
    size_t len = sizeof head + strlen(path) + 1;

    memcpy(w->buf, &head, sizeof head);
    memcpy(w->buf + sizeof head, path, len - sizeof head);
    const ssize_t n =
        S_ISLNK(e->fts_statp->st_mode) ? readlink(e->fts_path, w->buf + len, PATH_MAX) : 0;
    if (n < 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "read a link of the volume");
    len += (size_t)n;
    dc_sum_add(&w->sum, 0, w->buf, len, (uint32_t)len);
    return 0;
}

static void close_tree_at(FTS **tree)
{
    if (*tree)
        (void)fts_close(*tree);
}

int dc_tree_sum(const struct dc_tree_sum_spec *spec, char ret[DC_CONTENT_SUM_TEXT],
                struct dc_err *err)
{
    char *const roots[] = {(char *)(uintptr_t)spec->directory, NULL};
    dc_autofree char *buf = malloc(BUFFER);
    DC_AUTO(close_tree_at) FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    struct walk w = {.spec = spec, .buf = buf};

    if (!buf || !tree)
        return dc_fail(err, DC_NO_MEMORY, 0, "sum of the volume");
    for (FTSENT *e; errno = 0, (e = fts_read(tree)) != NULL;) {
        if (e->fts_level == 1 && dc_fs_is_system_entry(e->fts_name))
            (void)fts_set(tree, e, FTS_SKIP);
        else if (e->fts_info != FTS_DP && add_entry(&w, e, err) != 0)
            return -1;
    }
    if (errno != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "list the volume");
    dc_content_sum_write(&(struct dc_content_sum){BLOCK, w.sum}, ret);
    return 0;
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
