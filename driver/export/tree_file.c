// SPDX-License-Identifier: Apache-2.0
/*
 * export/tree_file.c - serves a single file of an exported tree, or an HTML index of a
 * directory.
 */
#include "export/tree_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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

static int compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

/* Adds a link if the entry is a regular file or directory. */
static void add_entry(struct dc_buf *page, int dir, const char *name, bool top)
{
    struct stat st;

    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
        (top && dc_is_unused_lost_found(dir, name, NULL)) ||
        fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return;
    if (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode))
        add_link(page, name, S_ISDIR(st.st_mode));
}

static int make_page(int dir, bool top, struct dc_buf *page, struct dc_err *err)
{
    struct dirent **names = NULL;
    int n = scandirat(dir, ".", &names, NULL, compare_names);

    if (n < 0)
        return dc_fail(err, DC_DEVICE, errno, "read a directory of the volume");
    (void)dc_buf_adds(page, "<!doctype html>\n<meta charset=\"utf-8\">\n<pre>\n");
    for (int i = 0; i < n; i++) {
        add_entry(page, dir, names[i]->d_name, top);
        free(names[i]);
    }
    free(names);
    (void)dc_buf_adds(page, "</pre>\n");
    return page->failed
               ? dc_fail(err, DC_UNSUPPORTED, 0,
                         "the directory has too many files to be listed; download the archive")
               : 0;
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
                   ? dc_fail(err, DC_CHANGED, 0, "the file became shorter while it was read")
                   : dc_fail(err, DC_DEVICE, errno, "read a file of the volume");
    (void)snprintf(f.version, sizeof f.version, "%" PRIx64 ".%" PRIx64 ".%" PRIx64,
                   (uint64_t)st.st_ino, (uint64_t)st.st_mtim.tv_sec,
                   (uint64_t)st.st_mtim.tv_nsec);
    *ret = f;
    return 0;
}
