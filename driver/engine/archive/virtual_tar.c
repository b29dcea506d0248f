// SPDX-License-Identifier: Apache-2.0
/*
 * archive/virtual_tar.c - presents a directory tree as a virtual tar file with random access.
 */
#include "archive/virtual_tar.h"

#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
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
#include "archive/omitted_items.h"
#include "archive/pack_entry.h"
#include "archive/safe_paths.h"
#include "archive/virtual_entry.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "decant/err.h"

/* Memory limit for the file list, enough for over a million files. */
#define INDEX_MAX (64 * DC_MIB)
/* A tar archive ends with two blocks of zeros. */
#define END_SIZE 1024u

struct file {
    uint64_t at; /* Offset in the archive. */
    /* Index of the parent directory, which comes earlier. The root is its own parent. */
    uint32_t parent;
    uint32_t name; /* Offset of the name in `names`. */
    uint32_t link; /* Offset of the hard link target in `names`, or 0. */
    uint32_t head; /* Header size in 512-byte blocks. */
};

struct dc_tar_file {
    struct tree root; /* Never modified after opening. */
    struct file *files;
    size_t n, cap;
    char *names;
    size_t names_len, names_cap;
    uint64_t size;
    struct dc_left_out left;
    struct entry_cache *open_entries;
};

/* --- The list of files --- */

static int grow(void **at, size_t *cap, size_t need, size_t each, struct dc_err *err)
{
    size_t n = DC_MAX(need, *cap * 2);

    if (need <= *cap)
        return 0;
    if (need * each > INDEX_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the volume has too many files: their names take more than %llu MiB",
                       (unsigned long long)(INDEX_MAX / DC_MIB));
    void *more = realloc(*at, n * each);
    if (!more)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    *at = more;
    *cap = n;
    return 0;
}

static int add_name(struct dc_tar_file *t, const char *name, uint32_t *ret, struct dc_err *err)
{
    size_t len = strlen(name) + 1;
    void *names = t->names;

    if (grow(&names, &t->names_cap, t->names_len + len, 1, err) != 0)
        return -1;
    t->names = names;
    memcpy(t->names + t->names_len, name, len);
    *ret = (uint32_t)t->names_len;
    t->names_len += len;
    return 0;
}

/*
 * Builds the archive path of file i, such as "./sub/file". *ret_parent is the length of its
 * parent path.
 */
static int make_path(const struct dc_tar_file *t, uint32_t i, char ret[PATH_MAX],
                     size_t *ret_parent, struct dc_err *err)
{
    char *at = ret + PATH_MAX - 1;

    *at = '\0';
    for (const struct file *f = &t->files[i];; f = &t->files[f->parent]) {
        const char *name = t->names + f->name;
        size_t len = strlen(name);

        if ((size_t)(at - ret) < len + 1)
            return dc_fail(err, DC_UNSUPPORTED, 0, "a path has more than %d bytes", PATH_MAX);
        at -= len;
        memcpy(at, name, len);
        if (f == &t->files[f->parent])
            break;
        *--at = '/';
    }
    memmove(ret, at, strlen(at) + 1);
    const char *last = strrchr(ret, '/');
    *ret_parent = last ? (size_t)(last - ret) : 0;
    return 0;
}

/* Caches the last file's directory, since the next file is usually in the same one. */
struct place {
    int dir;
    uint32_t parent;
};

static int open_dir(const struct dc_tar_file *t, const char *path, int *ret, struct dc_err *err)
{
    /* Use a copy, because tree_open_dir() may update `no_openat2`. */
    struct tree root = t->root;
    char clean[PATH_MAX];

    if (entry_path_clean(path, clean, err) != 0)
        return -1;
    return tree_open_dir(&root, clean, ret, err) == 0 ? 0 : tree_convert_to_source_error(err);
}

static int open_file(const struct dc_tar_file *t, uint32_t i, struct place *p,
                     struct dc_left_out *left, struct tar_entry *ret, struct dc_err *err)
{
    const struct file *f = &t->files[i];
    char path[PATH_MAX], above[PATH_MAX];
    size_t parent;

    if (make_path(t, i, path, &parent, err) != 0)
        return -1;
    if (p->dir < 0 || p->parent != f->parent || i == 0) {
        dc_close_at(&p->dir);
        memcpy(above, path, parent);
        memcpy(above + parent, "", 1);
        if (open_dir(t, parent ? above : ".", &p->dir, err) != 0)
            return -1;
        p->parent = f->parent;
    }
    return tar_entry_open(p->dir, i == 0 ? "." : path + parent + 1, path,
                          f->link ? t->names + f->link : NULL, left, ret, err) == 0
               ? 0
               : dc_wrap(err, "%s", path);
}

/* --- Scanning the tree --- */

struct listing {
    struct dc_tar_file *t;
    struct pack_links links;
    struct place place;
    size_t top_len; /* Length of the root's path in fts_path. */
};

static int add_link(struct listing *l, const struct stat *st, struct file *f,
                    struct dc_err *err)
{
    char path[PATH_MAX];
    const char *first = NULL;
    size_t parent;

    if (S_ISDIR(st->st_mode) || st->st_nlink < 2)
        return 0;
    if (make_path(l->t, (uint32_t)(f - l->t->files), path, &parent, err) != 0 ||
        pack_track_hard_link(&l->links, st, path, &first, err) != 0)
        return -1;
    return first ? add_name(l->t, first, &f->link, err) : 0;
}

static int add_file(struct listing *l, FTSENT *found, struct dc_err *err)
{
    struct dc_tar_file *t = l->t;
    struct tar_entry e = {.fd = -1};
    void *files = t->files;
    uint32_t i = (uint32_t)t->n;

    if (grow(&files, &t->cap, t->n + 1, sizeof *t->files, err) != 0)
        return -1;
    t->files = files;
    t->files[i] = (struct file){.at = t->size,
                                .parent = i == 0 ? 0 : (uint32_t)found->fts_parent->fts_number};
    found->fts_number = i;
    if (add_name(t, i == 0 ? "." : found->fts_name, &t->files[i].name, err) != 0)
        return -1;
    t->n++;
    if (add_link(l, found->fts_statp, &t->files[i], err) != 0)
        return -1;
    int rc = open_file(t, i, &l->place, &t->left, &e, err);
    t->size += rc == 0 ? e.size : 0;
    t->files[i].head = (uint32_t)(e.head_len / TAR_ENTRY_BLOCK);
    tar_entry_close(&e);
    return rc;
}

static bool is_left_out(const struct listing *l, const FTSENT *f)
{
    struct dc_tar_file *t = l->t;
    const char *path = f->fts_path + DC_MIN(l->top_len + 1, f->fts_pathlen);

    if (S_ISSOCK(f->fts_statp->st_mode)) {
        dc_left_out_add(&t->left, DC_LEFT_SOCKET, NULL, path);
        return true;
    }
    /* FTS_XDEV skips the contents of mount points. */
    if (f->fts_info == FTS_D && f->fts_statp->st_dev != t->root.dev)
        dc_left_out_add(&t->left, DC_LEFT_DIRECTORY, NULL, path);
    return f->fts_level == 1 && dc_is_unused_lost_found(t->root.root, f->fts_name, &t->left);
}

static int compare_names(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static int list_files(struct listing *l, FTS *walk, const struct dc_export_cancel_hook *watch,
                      struct dc_err *err)
{
    FTSENT *f;

    while (errno = 0, (f = fts_read(walk)) != NULL) {
        if (dc_export_check_cancelled(watch, err) != 0)
            return -1;
        if (f->fts_info == FTS_DNR || f->fts_info == FTS_ERR || f->fts_info == FTS_NS)
            return dc_fail(err, DC_REMOTE, f->fts_errno, "read the directory %s", f->fts_path);
        if (f->fts_info == FTS_DP)
            continue;
        if (is_left_out(l, f))
            (void)fts_set(walk, f, FTS_SKIP);
        else if (add_file(l, f, err) != 0)
            return -1;
    }
    return errno == 0 ? 0
                      : dc_fail(err, DC_REMOTE, errno, "read the directories of the volume");
}

static void close_at(struct dc_tar_file **t)
{
    dc_tar_file_close(*t);
}

int dc_tar_file_open(const char *directory, const struct dc_export_cancel_hook *watch,
                     struct dc_tar_file **ret, struct dc_err *err)
{
    DC_AUTO(close_at) struct dc_tar_file *t = calloc(1, sizeof *t);
    char *const paths[] = {(char *)(uintptr_t)directory, NULL};
    size_t len = strlen(directory);
    struct listing l = {
        .t = t, .place = {.dir = -1}, .top_len = len - (len > 0 && directory[len - 1] == '/')};

    if (!t)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    t->root.root = t->root.cached_dir = -1;
    t->open_entries = entry_cache_new();
    if (!t->open_entries)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    if (tree_open(directory, &t->root, err) != 0)
        return tree_convert_to_source_error(err);
    FTS *walk = fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, compare_names);
    if (!walk)
        return dc_fail(err, DC_NO_MEMORY, errno, "list of files");
    int rc = list_files(&l, walk, watch, err);
    (void)fts_close(walk);
    pack_links_done(&l.links);
    dc_close_at(&l.place.dir);
    t->size += END_SIZE;
    if (rc == 0)
        *ret = dc_steal(t);
    return rc;
}

void dc_tar_file_close(struct dc_tar_file *t)
{
    if (!t)
        return;
    entry_cache_free(t->open_entries);
    tree_close(&t->root);
    free(t->files);
    free(t->names);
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
        if (open_dir(t, parent ? above : ".", &dir, &ignored) == 0 &&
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
    return t->size;
}

size_t dc_tar_file_count(const struct dc_tar_file *t)
{
    return t->n;
}

/*
 * Hashes the path components from the file up to the root with FNV-1a. Its low bits are weak,
 * so the high bits are mixed in.
 */
static uint64_t hash_path(const struct dc_tar_file *t, size_t i)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);

    for (; i > 0; i = t->files[i].parent) {
        const char *c = t->names + t->files[i].name;

        do
            hash = (hash ^ (unsigned char)*c) * UINT64_C(0x100000001b3);
        while (*c++);
    }
    hash = (hash ^ hash >> 32) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

struct dc_tar_member dc_tar_file_member(const struct dc_tar_file *t, size_t i)
{
    const struct file *f = &t->files[i];

    return (struct dc_tar_member){.start = f->at,
                                  .content = f->at + (uint64_t)f->head * TAR_ENTRY_BLOCK,
                                  .end = i + 1 < t->n ? f[1].at : t->size - END_SIZE,
                                  .path_hash = hash_path(t, i)};
}

static uint32_t find_file(const struct dc_tar_file *t, uint64_t off)
{
    size_t first = 0, end = t->n;

    while (end - first > 1) {
        size_t middle = first + (end - first) / 2;

        if (t->files[middle].at <= off)
            first = middle;
        else
            end = middle;
    }
    return (uint32_t)first;
}

/* Reads len bytes at archive offset off, all within entry i. */
static int read_entry_range(const struct dc_tar_file *t, uint32_t i, struct place *p,
                            uint64_t off, char *to, size_t len, struct dc_err *err)
{
    uint64_t end = i + 1 < t->n ? t->files[i + 1].at : t->size - END_SIZE;
    struct tar_entry e = {.fd = -1};
    int rc = entry_cache_take(t->open_entries, i, &e) ? 0 : open_file(t, i, p, NULL, &e, err);

    if (rc == 0 && e.size != end - t->files[i].at)
        rc = dc_fail(err, DC_CHANGED, 0, "a file changed while the volume was read");
    if (rc == 0)
        rc = tar_entry_read(&e, off - t->files[i].at, to, len, err);
    if (rc == 0 && len < e.data)
        entry_cache_put(t->open_entries, i, &e, off + len == end);
    else
        tar_entry_close(&e);
    return rc;
}

int dc_tar_file_read(const struct dc_tar_file *t, uint64_t off, void *to, size_t len,
                     struct dc_err *err)
{
    uint64_t files_end = t->size - END_SIZE;
    struct place p = {.dir = -1};
    char *at = to;
    int rc = 0;

    for (uint32_t i = find_file(t, off); rc == 0 && len > 0 && off < files_end; i++) {
        uint64_t end = i + 1 < t->n ? t->files[i + 1].at : files_end;
        size_t n = (size_t)DC_MIN(len, end - off);

        rc = read_entry_range(t, i, &p, off, at, n, err);
        at += n;
        off += n;
        len -= n;
    }
    dc_close_at(&p.dir);
    memset(at, 0, len);
    return rc;
}
