// SPDX-License-Identifier: Apache-2.0
/*
 * archive/virtual_tar.c - presents a directory tree as a virtual tar file with random access.
 */
#include "archive/virtual_tar.h"

#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/dir_trail.h"
#include "archive/entry_cache.h"
#include "archive/entry_path.h"
#include "archive/member_read_ahead.h"
#include "archive/member_scan.h"
#include "archive/omitted_items.h"
#include "archive/pack_entry.h"
#include "archive/safe_paths.h"
#include "archive/virtual_entry.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "decant/err.h"

/* A tar archive ends with two blocks of zeros. */
#define END_SIZE 1024u

struct dc_tar_file {
    struct tree root; /* Never modified after opening. */
    struct member_list list;
    struct dc_left_out left;
    unsigned fs_traits;
    struct entry_cache *open_entries;
    struct reading_state *reading;
};

/* What the reads of a const struct dc_tar_file change. */
struct reading_state {
    /* Kept for the next read, with its buffers and its writer of headers. */
    struct dc_tar_cursor *_Atomic idle_cursor;
    atomic_bool has_wrong_hint;
    struct member_read_ahead ahead;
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
    return dc_tar_file_open_with_hints(directory, spill_dir, NULL, watch, ret, err);
}

int dc_tar_file_open_with_hints(const char *directory, const char *spill_dir,
                                const struct dc_member_hints *hints,
                                const struct dc_export_cancel_hook *watch,
                                struct dc_tar_file **ret, struct dc_err *err)
{
    DC_AUTO(close_at) struct dc_tar_file *t = calloc(1, sizeof *t);

    if (!t)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    t->root.root = t->root.cached_dir = -1;
    member_list_init(&t->list, spill_dir);
    t->open_entries = entry_cache_new();
    t->reading = calloc(1, sizeof *t->reading);
    if (!t->open_entries || !t->reading)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    if (tree_open(directory, &t->root, err) != 0)
        return tree_convert_to_source_error(err);
    member_read_ahead_init(&t->reading->ahead, &t->root, &t->list);
    t->fs_traits = dc_fs_get_traits(t->root.root);
    if (member_scan_tree(&t->root, hints, watch, &t->list, &t->left, err) != 0)
        return -1;
    *ret = dc_steal(t);
    return 0;
}

void dc_tar_file_close(struct dc_tar_file *t)
{
    if (!t)
        return;
    entry_cache_free(t->open_entries);
    if (t->reading) {
        member_read_ahead_done(&t->reading->ahead);
        dc_tar_cursor_free(t->reading->idle_cursor);
    }
    free(t->reading);
    tree_close(&t->root);
    member_list_done(&t->list);
    free(t);
}

int dc_tar_has_attributes(int dir, const char *name, struct dc_left_out *left, bool *ret,
                          struct dc_err *err)
{
    struct tar_entry e = {.fd = -1};
    int rc = tar_entry_open(
        &(struct tar_entry_spec){.dir = dir, .name = name, .path = name, .left = left}, &e,
        err);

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

static struct dc_tar_member describe_member(const struct member *m, uint64_t end)
{
    return (struct dc_tar_member){.start = m->at,
                                  .content = m->at + (uint64_t)m->head * TAR_ENTRY_BLOCK,
                                  .end = end,
                                  .path_hash = m->path_hash,
                                  .fingerprint = m->fingerprint,
                                  .is_regular = m->is_regular};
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
        ret[i] = describe_member(&m, end);
    }
    return 0;
}

/* --- The cursor --- */

/* It keeps a directory open, since the next file is usually in it. */
struct dc_tar_cursor {
    const struct dc_tar_file *tar;
    struct member_reader reader;
    struct member member;
    struct pax_writer writer; /* Only dc_tar_file_read() uses it. */
    struct dir_trail trail;
    int dir; /* Borrowed from the trail, or -1. */
    uint32_t dir_member;
    size_t dir_len;      /* 0 if there is no current directory. */
    char path[PATH_MAX]; /* Starts with the directory's path. */
    char link[PATH_MAX];
};

int dc_tar_cursor_new(const struct dc_tar_file *t, struct dc_tar_cursor **ret,
                      struct dc_err *err)
{
    struct dc_tar_cursor *c = malloc(sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    *c = (struct dc_tar_cursor){
        .tar = t, .reader.list = &t->list, .trail.root = t->root.root, .dir = -1};
    *ret = c;
    return 0;
}

void dc_tar_cursor_free(struct dc_tar_cursor *c)
{
    if (!c)
        return;
    pax_writer_done(&c->writer);
    dir_trail_done(&c->trail);
    free(c);
}

static int add_path_to_error(const char *path, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    return dc_wrap(err, "%s", entry_path_show(path, show));
}

static int change_directory(struct dc_tar_cursor *c, uint32_t member, struct dc_err *err)
{
    if (c->dir_len > 0 && c->dir_member == member)
        return 0;
    c->dir = -1;
    c->dir_len = 0;
    if (member_reader_get_path(&c->reader, member, c->path, err) != 0)
        return -1;
    c->dir_member = member;
    c->dir_len = strlen(c->path);
    return 0;
}

int dc_tar_cursor_describe(struct dc_tar_cursor *c, size_t i, struct dc_listed_file *ret,
                           struct dc_err *err)
{
    const struct member *m = &c->member;
    const char *name = ".";
    uint64_t end;

    if (member_reader_get(&c->reader, (uint32_t)i, &c->member, &end, err) != 0 ||
        change_directory(c, m->parent, err) != 0 ||
        (m->link && member_reader_get_path(&c->reader, m->link, c->link, err) != 0))
        return -1;
    c->path[c->dir_len] = '\0';
    if (i > 0) {
        name = member_reader_get_name(&c->reader, m->name, err);
        if (!name)
            return -1;
        c->path[c->dir_len] = '/';
        name = memcpy(c->path + c->dir_len + 1, name, strlen(name) + 1);
    }
    *ret = (struct dc_listed_file){.dir = -1,
                                   .name = name,
                                   .path = c->path,
                                   .link = m->link ? c->link : NULL,
                                   .member = describe_member(m, end)};
    return 0;
}

static int open_directory(struct dc_tar_cursor *c, struct dc_err *err)
{
    char path[PATH_MAX];

    c->dir = dir_trail_open(&c->trail, c->path, c->dir_len);
    if (c->dir >= 0)
        return 0;
    (void)tree_fail_lookup(errno, err);
    (void)tree_convert_to_source_error(err);
    (void)tree_mark_read_error(err);
    (void)snprintf(path, sizeof path, "%.*s", (int)c->dir_len, c->path);
    return add_path_to_error(path, err);
}

int dc_tar_cursor_get(struct dc_tar_cursor *c, size_t i, struct dc_listed_file *ret,
                      struct dc_err *err)
{
    if (dc_tar_cursor_describe(c, i, ret, err) != 0 ||
        (c->dir < 0 && open_directory(c, err) != 0))
        return -1;
    ret->dir = c->dir;
    return 0;
}

bool dc_tar_cursor_is_as_listed(const struct dc_tar_cursor *c, const struct stat *now)
{
    return member_hash_version(now) == c->member.version;
}

static int check_version(const struct member *m, const struct stat *now, struct dc_err *err)
{
    const bool is_same = m->is_regular == S_ISREG(now->st_mode) &&
                         (!m->is_regular || member_hash_version(now) == m->version);

    return is_same ? 0 : tar_entry_fail_changed(err);
}

int dc_tar_cursor_check_unchanged(const struct dc_tar_cursor *c, const struct stat *now,
                                  struct dc_err *err)
{
    return check_version(&c->member, now, err) == 0 ? 0 : add_path_to_error(c->path, err);
}

/* --- Reading the archive --- */

void dc_tar_file_limit_read_ahead(struct dc_tar_file *t,
                                  uint64_t (*filter)(const void *arg, uint64_t off),
                                  const void *arg)
{
    t->reading->ahead.filter = filter;
    t->reading->ahead.filter_arg = arg;
}

bool dc_tar_file_has_wrong_hint(const struct dc_tar_file *t)
{
    return t->reading->has_wrong_hint;
}

static int write_header(struct dc_tar_cursor *c, struct tar_entry *e, struct dc_err *err)
{
    if (c->member.is_hinted)
        return tar_entry_map_and_write_header(e, &c->writer, c->tar->fs_traits, err);
    if (member_list_get_map(&c->tar->list, &c->member, &e->map, err) != 0)
        return -1;
    return tar_entry_write_header(e, &c->writer, err);
}

static int open_member(struct dc_tar_cursor *c, uint32_t i, struct tar_entry *ret,
                       struct dc_err *err)
{
    struct dc_listed_file f;

    if (dc_tar_cursor_get(c, i, &f, err) != 0)
        return -1;
    struct stat now;
    if (fstatat(f.dir, f.name, &now, AT_SYMLINK_NOFOLLOW) != 0) {
        (void)dc_fail(err, DC_REMOTE, errno, "stat it");
        return add_path_to_error(f.path, err);
    }
    const struct tar_entry_spec spec = {.dir = f.dir,
                                        .name = f.name,
                                        .path = f.path,
                                        .link = f.link,
                                        .stat = &now,
                                        .attributes =
                                            dc_tar_cursor_is_as_listed(c, &now)
                                                ? (enum file_attributes)c->member.attributes
                                                : FILE_ATTRIBUTES_UNKNOWN};
    if (tar_entry_open(&spec, ret, err) != 0 ||
        check_version(&c->member, &ret->stat, err) != 0 || write_header(c, ret, err) != 0)
        return add_path_to_error(f.path, err);
    if (c->member.is_hinted && dc_tar_cursor_is_as_listed(c, &ret->stat) &&
        member_hash_fingerprint(&ret->stat, &ret->head) != c->member.fingerprint)
        c->tar->reading->has_wrong_hint = true;
    else if (ret->size == f.member.end - f.member.start)
        return 0;
    (void)tar_entry_fail_changed(err);
    return add_path_to_error(f.path, err);
}

/* Reads at archive offset off, up to the end of member i or *len bytes, and updates *len. */
static int read_member(struct dc_tar_cursor *c, uint32_t i, uint64_t off, char *to, size_t *len,
                       struct dc_err *err)
{
    struct entry_cache *cache = c->tar->open_entries;
    struct tar_entry e = {.fd = -1};
    struct member m;
    uint64_t end;

    if (member_reader_get(&c->reader, i, &m, &end, err) != 0)
        return -1;
    *len = (size_t)DC_MIN(*len, end - off);
    int rc = entry_cache_take(cache, i, &e) ? 0 : open_member(c, i, &e, err);
    if (rc == 0 && (tar_entry_read(&e, off - m.at, to, *len, err) != 0 ||
                    tar_entry_check_unchanged(&e, err) != 0))
        rc = add_path_to_error(archive_entry_pathname(e.entry), err);
    if (rc == 0 && *len < e.data)
        entry_cache_put(cache, i, &e, off + *len == end);
    else
        tar_entry_close(&e);
    return rc;
}

static int read_range(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                      bool reads_ahead, struct dc_err *err)
{
    struct dc_tar_cursor *c = atomic_exchange(&t->reading->idle_cursor, NULL);
    char *at = to;
    uint32_t i = 0;

    if (!c && dc_tar_cursor_new(t, &c, err) != 0)
        return -1;
    int rc = member_list_find(&t->list, off, &i, err);

    for (; rc == 0 && len > 0 && off < t->list.end; i++) {
        size_t n = len;

        if (reads_ahead)
            member_read_ahead_advance(&t->reading->ahead, i);
        rc = read_member(c, i, off, at, &n, err);
        at += n;
        off += n;
        len -= n;
    }
    dc_tar_cursor_free(atomic_exchange(&t->reading->idle_cursor, c));
    memset(at, 0, len);
    return rc;
}

int dc_tar_file_read(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                     struct dc_err *err)
{
    return read_range(t, off, to, len, true, err);
}

int dc_tar_file_read_isolated(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                              struct dc_err *err)
{
    return read_range(t, off, to, len, t->reading->ahead.filter != NULL, err);
}
