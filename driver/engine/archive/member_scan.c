// SPDX-License-Identifier: Apache-2.0
/*
 * archive/member_scan.c - walks a directory tree in sorted order, and measures each member.
 *
 * On entering a directory, its sorted names are appended to the list's names. The walk then
 * reads them from there, so each level needs only a position.
 */
#include "archive/member_scan.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "archive/entry_path.h"
#include "archive/hard_links.h"
#include "archive/sorter.h"
#include "archive/virtual_entry.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

/* With SORTER_RUNS_MAX, this allows a directory 30 million names of 255 bytes. */
#define SORT_BYTES (8 * DC_MIB)

struct level {
    uint64_t next, end; /* The directory's remaining names, as offsets in the list's names. */
    ino_t ino;
    uint32_t member;
    size_t path_len;
};

struct scan {
    const struct tree *root;
    const struct dc_export_cancel_hook *watch;
    struct member_list *list;
    struct dc_left_out *left;
    struct member_reader reader;
    struct hard_links links;
    struct sorter sorter;
    struct level levels[PATH_MAX / 2];
    size_t depth;
    int dir;             /* The innermost directory, or -1 until it is needed. */
    char path[PATH_MAX]; /* The current member's path in the archive. */
};

/* --- Entering a directory --- */

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static int append_name(void *arg, const void *name, struct dc_err *err)
{
    struct scan *s = arg;

    if (dc_export_check_cancelled(s->watch, err) != 0)
        return -1;
    return spool_append(&s->list->names, name, strlen(name) + 1, err);
}

/* Appends the directory's names to the list's names in sorted order. Takes over *fd. */
static int sort_directory(struct scan *s, int *fd, struct dc_err *err)
{
    DC_AUTO(dc_dir_close_at) DIR *dir = fdopendir(*fd);
    const struct dirent *d;

    if (!dir)
        return dc_fail(err, DC_REMOTE, errno, "read the directory");
    (void)dc_steal_fd(fd);
    while (errno = 0, (d = readdir(dir)) != NULL) {
        const size_t size = strlen(d->d_name) + 1;

        if (strcmp(d->d_name, ".") == 0 || strcmp(d->d_name, "..") == 0)
            continue;
        if (size > MEMBER_NAME_SIZE)
            return dc_fail(err, DC_UNSUPPORTED, ENAMETOOLONG, "read the directory");
        if (dc_export_check_cancelled(s->watch, err) != 0 ||
            sorter_add(&s->sorter, d->d_name, size, err) != 0)
            return -1;
    }
    if (errno != 0)
        return dc_fail(err, DC_REMOTE, errno, "read the directory");
    return sorter_drain(&s->sorter, append_name, s, err);
}

/* Detects a directory that is bind-mounted below itself. */
static bool is_ancestor(const struct scan *s, ino_t ino)
{
    for (size_t i = 0; i < s->depth; i++) {
        if (s->levels[i].ino == ino)
            return true;
    }
    return false;
}

/* Enters the directory that was added last, unless another file system is mounted on it. */
static int enter_directory(struct scan *s, struct tar_entry *e, struct dc_err *err)
{
    struct level level = {.next = spool_length(&s->list->names),
                          .ino = e->stat.st_ino,
                          .member = s->list->count - 1,
                          .path_len = strlen(s->path)};

    if (e->stat.st_dev != s->root->dev || is_ancestor(s, level.ino))
        return 0;
    if (sort_directory(s, &e->fd, err) != 0)
        return -1;
    level.end = spool_length(&s->list->names);
    if (level.next < level.end) {
        s->levels[s->depth++] = level;
        dc_close_at(&s->dir);
    }
    return 0;
}

/* --- Adding a member --- */

/*
 * Hashes the path's components from the file up to the root with FNV-1a, each with a NUL. Its
 * low bits are weak, so the high bits are mixed in.
 */
static uint64_t hash_path(const char *path)
{
    const uint64_t prime = UINT64_C(0x100000001b3);
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    const char *end = path + strlen(path);

    for (const char *slash; (slash = memrchr(path, '/', (size_t)(end - path))); end = slash) {
        for (const char *c = slash + 1; c < end; c++)
            hash = (hash ^ (unsigned char)*c) * prime;
        hash *= prime;
    }
    hash = (hash ^ hash >> 32) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

/* Adds `name` in dir, whose archive path is s->path. `m` has its name, parent and link. */
static int add_member(struct scan *s, int dir, const char *name, struct member m,
                      struct dc_err *err)
{
    DC_AUTO(tar_entry_close) struct tar_entry e = {.fd = -1};
    char link[PATH_MAX];

    if ((m.link && member_reader_get_path(&s->reader, m.link, link, err) != 0) ||
        tar_entry_open(dir, name, s->path, m.link ? link : NULL, s->left, &e, err) != 0)
        return -1;
    m.head = (uint16_t)(e.head_len / TAR_ENTRY_BLOCK);
    m.path_hash = hash_path(s->path);
    if (member_list_add(s->list, m, e.size, err) != 0)
        return -1;
    return S_ISDIR(e.stat.st_mode) ? enter_directory(s, &e, err) : 0;
}

static bool is_left_out(const struct scan *s, const char *name, const struct stat *st)
{
    const char *path = s->path + strlen("./");

    if (S_ISSOCK(st->st_mode)) {
        dc_left_out_add(s->left, DC_LEFT_SOCKET, NULL, path);
        return true;
    }
    if (S_ISDIR(st->st_mode) && st->st_dev != s->root->dev)
        dc_left_out_add(s->left, DC_LEFT_DIRECTORY, NULL, path);
    return s->depth == 1 && dc_is_unused_lost_found(s->root->root, name, s->left);
}

static int visit_file(struct scan *s, const char *name, struct member m, struct dc_err *err)
{
    uint64_t first = s->list->count;
    struct stat st;

    if (fstatat(s->dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, DC_REMOTE, errno, "stat it");
    if (is_left_out(s, name, &st))
        return 0;
    if (is_hard_linked(&st) && hard_links_track(&s->links, &st, first, &first, err) != 0)
        return -1;
    m.link = first < s->list->count ? (uint32_t)first : 0;
    return add_member(s, s->dir, name, m, err);
}

/* --- The walk --- */

static int add_path_to_error(const struct scan *s, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    return err->kind == DC_CANCELLED ? -1 : dc_wrap(err, "%s", entry_path_show(s->path, show));
}

/* Visits the innermost directory's next name, or returns to its parent. */
static int visit_next_name(struct scan *s, struct dc_err *err)
{
    struct level *l = &s->levels[s->depth - 1];

    if (l->next == l->end) {
        s->depth--;
        dc_close_at(&s->dir);
        return 0;
    }
    s->path[l->path_len] = '\0';
    if (s->dir < 0 && tree_open_source_dir(s->root, s->path, &s->dir, err) != 0)
        return -1;
    const struct member m = {.name = l->next & MEMBER_NAME_MASK, .parent = l->member};
    const char *name = member_reader_get_name(&s->reader, l->next, err);
    if (!name)
        return -1;
    const size_t size = strlen(name) + 1;
    if (l->path_len + 1 + size >= PATH_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0, "a path has more than %zu bytes",
                       PATH_MAX - 1 - sizeof "./");
    l->next += size;
    s->path[l->path_len] = '/';
    name = memcpy(s->path + l->path_len + 1, name, size);
    return visit_file(s, name, m, err) == 0 ? 0 : add_path_to_error(s, err);
}

static int walk_tree(struct scan *s, struct dc_err *err)
{
    if (add_member(s, s->root->root, ".", (struct member){0}, err) != 0)
        return add_path_to_error(s, err);
    while (s->depth > 0) {
        if (dc_export_check_cancelled(s->watch, err) != 0 || visit_next_name(s, err) != 0)
            return -1;
    }
    return member_list_finish(s->list, err);
}

int member_scan_tree(const struct tree *root, const struct dc_export_cancel_hook *watch,
                     struct member_list *list, struct dc_left_out *left, struct dc_err *err)
{
    dc_autofree struct scan *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    s->root = root;
    s->watch = watch;
    s->reader.list = s->list = list;
    s->left = left;
    s->links.inodes = spool_in_spill_dir(list->names.spill_dir);
    s->sorter = (struct sorter){
        .compare = compare_names,
        .memory_bytes = SORT_BYTES,
        .too_many = "the directory has too many files: more than 30 million. Move some of them "
                    "to other directories",
        .runs = spool_in_spill_dir(list->names.spill_dir)};
    s->dir = -1;
    s->path[0] = '.';
    const int rc = dc_export_check_cancelled(watch, err) == 0 ? walk_tree(s, err) : -1;
    dc_close_at(&s->dir);
    sorter_done(&s->sorter);
    hard_links_done(&s->links);
    return rc;
}
