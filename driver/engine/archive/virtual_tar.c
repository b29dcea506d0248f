// SPDX-License-Identifier: Apache-2.0
/*
 * archive/virtual_tar.c - presents a directory tree as a virtual tar file with random access.
 */
#include "archive/virtual_tar.h"

#include <archive_entry.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/entry_cache.h"
#include "archive/entry_path.h"
#include "archive/member_scan.h"
#include "archive/omitted_items.h"
#include "archive/pack_entry.h"
#include "archive/safe_paths.h"
#include "archive/virtual_entry.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "decant/err.h"

/* A tar archive ends with two blocks of zeros. */
#define END_SIZE 1024u

struct dc_tar_file {
    struct tree root; /* Never modified after opening. */
    struct member_list list;
    struct dc_left_out left;
    struct entry_cache *open_entries;
};

/* --- Opening --- */

static void close_at(struct dc_tar_file **t)
{
    dc_tar_file_close(*t);
}

int dc_tar_file_open(const char *directory, const char *spill_dir,
                     const struct dc_export_cancel_hook *watch, struct dc_tar_file **ret,
                     struct dc_err *err)
{
    DC_AUTO(close_at) struct dc_tar_file *t = calloc(1, sizeof *t);

    if (!t)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    t->root.root = t->root.cached_dir = -1;
    member_list_init(&t->list, spill_dir);
    t->open_entries = entry_cache_new();
    if (!t->open_entries)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    if (tree_open(directory, &t->root, err) != 0)
        return tree_convert_to_source_error(err);
    if (member_scan_tree(&t->root, watch, &t->list, &t->left, err) != 0)
        return -1;
    *ret = dc_steal(t);
    return 0;
}

void dc_tar_file_close(struct dc_tar_file *t)
{
    if (!t)
        return;
    entry_cache_free(t->open_entries);
    tree_close(&t->root);
    member_list_done(&t->list);
    free(t);
}

int dc_tar_has_attributes(int dir, const char *name, struct dc_left_out *left, bool *ret,
                          struct dc_err *err)
{
    struct tar_entry e = {.fd = -1};
    int rc = tar_entry_open(dir, name, name, NULL, left, &e, err);

    if (rc == 0)
        *ret = archive_entry_xattr_count(e.entry) > 0 || archive_entry_acl_types(e.entry) != 0;
    tar_entry_close(&e);
    return rc;
}

/* --- Read --- */

int dc_tar_file_find(const struct dc_tar_file *t, const char *path, struct stat *ret_stat,
                     int *ret_fd, struct dc_err *err)
{
    char clean[PATH_MAX], above[PATH_MAX];
    dc_autoclose int dir = -1;
    struct dc_err ignored = {0};
    size_t parent = 0;
    int fd = -1;

    if (entry_path_clean(path[0] ? path : ".", clean, &ignored) == 0 &&
        !dc_is_unused_lost_found(t->root.root, clean, NULL)) {
        const char *name = entry_path_basename(clean, &parent);

        memcpy(above, clean, parent);
        above[parent] = '\0';
        if (tree_open_source_dir(&t->root, parent ? above : ".", &dir, &ignored) == 0 &&
            fstatat(dir, *name ? name : ".", ret_stat, AT_SYMLINK_NOFOLLOW) == 0)
            (void)pack_open(dir, *name ? name : ".", ret_stat, &fd, &ignored);
    }
    if (fd < 0)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the volume has no such file or directory; links are not followed");
    *ret_fd = fd;
    return 0;
}

const struct dc_left_out *dc_tar_file_left_out(const struct dc_tar_file *t)
{
    return &t->left;
}

uint64_t dc_tar_file_size(const struct dc_tar_file *t)
{
    return t->list.end + END_SIZE;
}

size_t dc_tar_file_count(const struct dc_tar_file *t)
{
    return t->list.count;
}

int dc_tar_file_get_members(const struct dc_tar_file *t, size_t first, size_t n,
                            struct dc_tar_member *ret, struct dc_err *err)
{
    struct member_reader reader = {.list = &t->list};
    struct member m;
    uint64_t end;

    for (size_t i = 0; i < n; i++) {
        if (member_reader_get(&reader, (uint32_t)(first + i), &m, &end, err) != 0)
            return -1;
        ret[i] = (struct dc_tar_member){.start = m.at,
                                        .content = m.at + (uint64_t)m.head * TAR_ENTRY_BLOCK,
                                        .end = end,
                                        .path_hash = m.path_hash};
    }
    return 0;
}

/* The state of one read. It keeps a directory open, since the next file is usually in it. */
struct read_state {
    const struct dc_tar_file *tar;
    struct member_reader reader;
    int dir;
    uint32_t dir_member;
    size_t dir_len;
    char path[PATH_MAX]; /* Starts with the directory's path. */
};

static int change_directory(struct read_state *r, uint32_t member, struct dc_err *err)
{
    if (r->dir >= 0 && r->dir_member == member)
        return 0;
    dc_close_at(&r->dir);
    if (member_reader_get_path(&r->reader, member, r->path, err) != 0)
        return -1;
    r->dir_member = member;
    r->dir_len = strlen(r->path);
    return tree_open_source_dir(&r->tar->root, r->path, &r->dir, err);
}

static int open_member(struct read_state *r, uint32_t i, const struct member *m,
                       struct tar_entry *ret, struct dc_err *err)
{
    char link[PATH_MAX];

    if (change_directory(r, m->parent, err) != 0 ||
        (m->link && member_reader_get_path(&r->reader, m->link, link, err) != 0))
        return -1;
    const char *name = i == 0 ? "." : member_reader_get_name(&r->reader, m->name, err);
    if (!name)
        return -1;
    if (i > 0) {
        r->path[r->dir_len] = '/';
        memcpy(r->path + r->dir_len + 1, name, strlen(name) + 1);
    }
    return tar_entry_open(r->dir, name, r->path, m->link ? link : NULL, NULL, ret, err) == 0
               ? 0
               : dc_wrap(err, "%s", r->path);
}

/* Reads at archive offset off, up to the end of member i or *len bytes, and updates *len. */
static int read_member(struct read_state *r, uint32_t i, uint64_t off, char *to, size_t *len,
                       struct dc_err *err)
{
    struct entry_cache *cache = r->tar->open_entries;
    struct tar_entry e = {.fd = -1};
    struct member m;
    uint64_t end;

    if (member_reader_get(&r->reader, i, &m, &end, err) != 0)
        return -1;
    *len = (size_t)DC_MIN(*len, end - off);
    int rc = entry_cache_take(cache, i, &e) ? 0 : open_member(r, i, &m, &e, err);
    if (rc == 0 && e.size != end - m.at)
        rc = dc_fail(err, DC_CHANGED, 0, "a file changed while the volume was read");
    if (rc == 0)
        rc = tar_entry_read(&e, off - m.at, to, *len, err);
    if (rc == 0 && *len < e.data)
        entry_cache_put(cache, i, &e, off + *len == end);
    else
        tar_entry_close(&e);
    return rc;
}

int dc_tar_file_read(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                     struct dc_err *err)
{
    struct read_state r = {.tar = t, .reader.list = &t->list, .dir = -1};
    char *at = to;
    uint32_t i = 0;
    int rc = member_list_find(&t->list, off, &i, err);

    for (; rc == 0 && len > 0 && off < t->list.end; i++) {
        size_t n = len;

        rc = read_member(&r, i, off, at, &n, err);
        at += n;
        off += n;
        len -= n;
    }
    dc_close_at(&r.dir);
    memset(at, 0, len);
    return rc;
}
