// SPDX-License-Identifier: Apache-2.0
/*
 * export/tree_file.c - serves a single file of an exported tree, or an HTML index of a
 * directory.
 */
#include "export/tree_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/sorter.h"
#include "archive/virtual_tar.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"

/* Room for about 100,000 names. */
#define PAGE_MAX (16 * DC_MIB)

static void add_text(struct dc_buf *page, const char *name)
{
    for (; *name; name++)
        if (strchr("<>&\"'", *name))
            (void)dc_buf_addf(page, "&#%d;", *name);
        else
            (void)dc_buf_add(page, name, 1);
}

static void add_link(struct dc_buf *page, const char *name, bool directory)
{
    const char *end = directory ? "/" : "";

    (void)dc_buf_adds(page, "<a href=\"./");
    (void)dc_buf_add_escaped(page, name, "");
    (void)dc_buf_addf(page, "%s\">", end);
    add_text(page, name);
    (void)dc_buf_addf(page, "%s</a>\n", end);
}

/* A name for the index. The record is only as long as the name needs. */
struct index_entry {
    bool is_directory;
    char name[PATH_MAX];
};

struct listing {
    int dir;
    bool is_top;
    size_t page_bytes; /* A lower bound on the page's size. */
    struct sorter sorter;
};

static int fail_too_many(struct dc_err *err)
{
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the directory has too many files to be listed; download the archive");
}

static int compare_names(const void *a, const void *b)
{
    return strcmp((const char *)a + offsetof(struct index_entry, name),
                  (const char *)b + offsetof(struct index_entry, name));
}

/* Collects the name if it is that of a regular file or directory. */
static int collect_name(void *arg, const char *name, struct dc_err *err)
{
    struct listing *l = arg;
    const size_t len = strlen(name);
    struct index_entry e;
    struct stat st;

    if ((l->is_top && dc_is_unused_lost_found(l->dir, name, NULL)) ||
        fstatat(l->dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode)))
        return 0;
    l->page_bytes += 2 * len + strlen("<a href=\"./\"></a>\n");
    if (l->page_bytes > PAGE_MAX)
        return fail_too_many(err);
    e.is_directory = S_ISDIR(st.st_mode);
    memcpy(e.name, name, len + 1);
    return sorter_add(&l->sorter, &e, offsetof(struct index_entry, name) + len + 1, err);
}

static int add_entry(void *page, const void *record, struct dc_err *err)
{
    (void)err;
    add_link(page, (const char *)record + offsetof(struct index_entry, name),
             *(const bool *)record);
    return 0;
}

static int make_page(int dir, bool top, struct dc_buf *page, struct dc_err *err)
{
    /* PAGE_MAX bounds the names, so they are sorted in memory. */
    struct listing l = {.dir = dir,
                        .is_top = top,
                        .sorter = {.compare = compare_names, .memory_bytes = SIZE_MAX}};

    (void)dc_buf_adds(page, "<!doctype html>\n<meta charset=\"utf-8\">\n<pre>\n");
    const int rc = dc_dir_each(dir, collect_name, &l, err) == 0
                       ? sorter_drain(&l.sorter, add_entry, page, err)
                       : -1;
    sorter_done(&l.sorter);
    return rc != 0 || dc_buf_adds(page, "</pre>\n") ? rc : fail_too_many(err);
}

int dc_tree_file_read(const struct dc_tar_file *tar, const char *path, uint64_t off, void *to,
                      size_t cap, struct dc_tree_file *ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf page = DC_BUF(PAGE_MAX);
    dc_autoclose int fd = -1;
    struct stat st;

    if (dc_tar_file_find(tar, path, &st, &fd, err) != 0 ||
        (S_ISDIR(st.st_mode) && make_page(fd, !path[0], &page, err) != 0))
        return -1;
    struct dc_tree_file f = {.is_page = S_ISDIR(st.st_mode)};
    f.size = f.is_page ? page.len : (uint64_t)st.st_size;
    if (cap > 0 && off > f.size)
        return dc_fail(err, DC_BAD_INPUT, 0, "byte %" PRIu64 " is past the end of the file",
                       off);
    f.len = DC_MIN(cap, f.size - off);
    if (f.is_page && f.len > 0)
        memcpy(to, page.data + off, (size_t)f.len);
    else if (dc_file_read_at(fd, to, (size_t)f.len, off) < f.len)
        return errno == 0
                   ? dc_fail(err, DC_CHANGED, 0, "the file was truncated while it was read")
                   : dc_fail(err, DC_DEVICE, errno, "read a file of the volume");
    (void)snprintf(f.version, sizeof f.version, "%" PRIx64 ".%" PRIx64 ".%" PRIx64,
                   (uint64_t)st.st_ino, (uint64_t)st.st_mtim.tv_sec,
                   (uint64_t)st.st_mtim.tv_nsec);
    *ret = f;
    return 0;
}
