// SPDX-License-Identifier: Apache-2.0
/*
 * archive/tree_walk.c - walks a directory tree with a bounded number of descriptors.
 *
 * The outer directories stay open, and are read as the walk proceeds. If a directory is deeper,
 * or must be sorted, its names are first appended to a spool. Such a level needs only a
 * position, and can be reopened by its path.
 *
 * Each level has a second position, up to which its names have been announced to the
 * read-ahead. An open directory keeps the names between the two in a queue.
 */
#include "archive/tree_walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive/dir_scout.h"
#include "archive/entry_path.h"
#include "archive/listing_progress.h"
#include "archive/sorter.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

/* Each holds a descriptor and a readdir(3) buffer. */
#define OPEN_LEVELS 32
/* With SORTER_RUNS_MAX, this allows a directory 30 million names of 255 bytes. */
#define SORT_BYTES (8 * DC_MIB)
/* For a tree that is in use. Reopening a directory replaces a stale NFS handle. */
#define LISTING_ATTEMPTS 3

struct level {
    DIR *dir; /* NULL while a deep directory is closed. */
    bool is_spooled;
    bool is_fetched;     /* No names follow those that are announced. */
    struct dc_buf queue; /* NUL-terminated names, unless the level is spooled. */
    /* Offsets in the spool or the queue: the next name, the first unannounced one, the end. */
    uint64_t next, ahead, end;
    unsigned n_announced; /* The number of names from `next` to `ahead`. */
    size_t path_len;
};

struct walk {
    const struct walk_spec *spec;
    struct tree root; /* The spec's, but it crosses the mounts that the visitor has entered. */
    struct spool *names, unsorted_names;
    struct spool_window window;
    char window_bytes[16 * WALK_NAME_SIZE];
    struct read_ahead *ahead;
    struct dir_scout *scout;
    uint64_t entered_ns; /* When the walk began to open a directory, until it has its names. */
    struct listing_progress progress;
    struct sorter sorter;
    char last_sorted_name[WALK_NAME_SIZE];
    struct level levels[WALK_DEPTH_MAX];
    size_t depth;
    char path[PATH_MAX];
};

static int fail_lookup(const char *action, struct dc_err *err)
{
    const int sys = errno;

    return dc_fail(err, sys == ENOENT ? DC_CHANGED : tree_source_error_kind(sys), sys, "%s",
                   action);
}

static int check_cancelled(const struct walk *w, struct dc_err *err)
{
    return w->spec->watch ? dc_export_check_cancelled(w->spec->watch, err) : 0;
}

/* --- Reading a directory --- */

/* Sets *ret to the next name, or to NULL at the end. */
static int read_name(struct walk *w, DIR *dir, const char **ret, struct dc_err *err)
{
    const struct dirent *d;

    while (errno = 0, (d = readdir(dir)) != NULL) {
        const bool is_file = d->d_type != DT_DIR && d->d_type != DT_UNKNOWN;

        if (strlen(d->d_name) >= WALK_NAME_SIZE)
            return dc_fail(err, DC_UNSUPPORTED, ENAMETOOLONG, "read the directory");
        if (strcmp(d->d_name, ".") != 0 && strcmp(d->d_name, "..") != 0 &&
            !(is_file && w->spec->skips_files))
            break;
    }
    if (!d && errno != 0)
        return dc_fail(err, DC_REMOTE, errno, "read the directory");
    if (d)
        listing_progress_add_step(&w->progress);
    *ret = d ? d->d_name : NULL;
    return 0;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static int append_name(void *arg, const void *name, struct dc_err *err)
{
    struct walk *w = arg;

    return check_cancelled(w, err) == 0 ? spool_append(w->names, name, strlen(name) + 1, err)
                                        : -1;
}

/* readdir(3) may return a name twice if its file is deleted and created again meanwhile. */
static int append_unique_name(void *arg, const void *name, struct dc_err *err)
{
    struct walk *w = arg;

    if (strcmp(name, w->last_sorted_name) == 0)
        return 0;
    memcpy(w->last_sorted_name, name, strlen(name) + 1);
    return append_name(w, name, err);
}

static int collect_name(struct walk *w, const char *name, struct dc_err *err)
{
    if (!w->spec->sorted_names)
        return append_name(w, name, err);
    return check_cancelled(w, err) == 0 ? sorter_add(&w->sorter, name, strlen(name) + 1, err)
                                        : -1;
}

static int spool_directory(struct walk *w, struct level *l, struct dc_err *err)
{
    const char *name = NULL;

    l->is_spooled = true;
    l->next = l->ahead = l->end = spool_length(w->names);
    do {
        if (read_name(w, l->dir, &name, err) != 0 || (name && collect_name(w, name, err) != 0))
            return -1;
    } while (name);
    w->last_sorted_name[0] = '\0';
    if (w->spec->sorted_names && sorter_drain(&w->sorter, append_unique_name, w, err) != 0)
        return -1;
    l->end = spool_length(w->names);
    return 0;
}

/* Takes over *fd. */
static int attach_directory(struct level *l, int *fd, struct dc_err *err)
{
    l->dir = *fd < 0 ? NULL : fdopendir(*fd);
    if (!l->dir)
        return fail_lookup("open the directory", err);
    (void)dc_steal_fd(fd);
    return 0;
}

static void close_directory(struct level *l)
{
    dc_dir_close_at(&l->dir);
    l->dir = NULL;
}

/* Prepares the next level. A failure leaves neither a descriptor nor names in the sorter. */
static int open_level(struct walk *w, const struct walk_entry *e, struct dc_err *err)
{
    dc_autoclose int fd =
        openat(e->dir, e->name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    struct level *l = &w->levels[w->depth];

    *l = (struct level){.queue = DC_BUF((size_t)READ_AHEAD_FILES * WALK_NAME_SIZE),
                        .path_len = strlen(w->path)};
    if (attach_directory(l, &fd, err) != 0)
        return -1;
    if ((w->depth < OPEN_LEVELS && !w->spec->sorted_names) || spool_directory(w, l, err) == 0)
        return 0;
    close_directory(l);
    sorter_done(&w->sorter);
    return -1;
}

static bool is_tolerated(const struct walk *w, const struct dc_err *err)
{
    return w->spec->is_in_use && tree_walk_is_caused_by_change(err);
}

static int enter_directory(struct walk *w, const struct walk_entry *e, struct dc_err *err)
{
    w->entered_ns = dc_clock_ns();
    for (unsigned attempt = 1; open_level(w, e, err) != 0; attempt++) {
        if (attempt == LISTING_ATTEMPTS || !is_tolerated(w, err))
            return -1;
        dc_err_clear(err);
    }
    if (w->depth > OPEN_LEVELS)
        close_directory(&w->levels[w->depth - 1]);
    w->depth++;
    return 0;
}

static const char *load_spooled_name(struct walk *w, uint64_t at, struct dc_err *err)
{
    return spool_load(w->names, &w->window, w->window_bytes, sizeof w->window_bytes, at,
                      WALK_NAME_SIZE, err);
}

/* Sets *ret to the level's first unannounced name, or to NULL at its end. */
static int fetch_name(struct walk *w, struct level *l, const char **ret, struct dc_err *err)
{
    if (l->is_spooled) {
        *ret = l->ahead < l->end ? load_spooled_name(w, l->ahead, err) : NULL;
        return *ret || l->ahead == l->end ? 0 : -1;
    }
    if (read_name(w, l->dir, ret, err) != 0)
        return -1;
    if (*ret && !dc_buf_add(&l->queue, *ret, strlen(*ret) + 1))
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    return 0;
}

static void announce_name(const struct walk *w, const char *name)
{
    char path[PATH_MAX];

    if (w->ahead && !(w->depth == 1 && dc_fs_is_system_entry(name)) &&
        (size_t)snprintf(path, sizeof path, "%s/%s", w->path, name) < sizeof path)
        read_ahead_add(w->ahead, path);
}

static void drop_visited_names(struct level *l)
{
    if (l->is_spooled || l->next == 0)
        return;
    l->ahead = l->queue.len -= (size_t)l->next;
    memmove(l->queue.data, l->queue.data + l->next, l->queue.len);
    l->next = 0;
}

/* Announces more names once half of the announced ones have been visited. */
static int announce_names(struct walk *w, struct level *l, struct dc_err *err)
{
    const char *name = NULL;

    if (l->is_fetched || l->n_announced > READ_AHEAD_FILES / 2)
        return 0;
    drop_visited_names(l);
    for (; l->n_announced < READ_AHEAD_FILES; l->n_announced++) {
        if (fetch_name(w, l, &name, err) != 0)
            return -1;
        if (!name)
            break;
        l->ahead += strlen(name) + 1;
        announce_name(w, name);
    }
    l->is_fetched = !name;
    if (w->entered_ns > 0)
        dir_scout_follow(w->scout, dc_clock_ns() - w->entered_ns);
    w->entered_ns = 0;
    read_ahead_flush(w->ahead);
    return 0;
}

/* Sets *ret to the level's next name, or to NULL at its end. The level is then open. */
static int get_next_name(struct walk *w, struct level *l, const char **ret, struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (announce_names(w, l, err) != 0)
        return -1;
    if (l->n_announced == 0)
        return 0;
    if (!l->dir && (tree_open_source_dir(&w->root, w->path, &fd, err) != 0 ||
                    attach_directory(l, &fd, err) != 0))
        return -1;
    *ret = l->is_spooled ? load_spooled_name(w, l->next, err) : l->queue.data + l->next;
    if (!*ret)
        return -1;
    l->next += strlen(*ret) + 1;
    l->n_announced--;
    return 0;
}

/* --- The walk --- */

static int visit_entry(struct walk *w, struct walk_entry *e, struct dc_err *err)
{
    if (fstatat(e->dir, e->name, &e->stat, AT_SYMLINK_NOFOLLOW) != 0)
        return fail_lookup("stat it", err);
    if (S_ISSOCK(e->stat.st_mode)) {
        dc_left_out_add(w->spec->left, DC_LEFT_SOCKET, NULL, e->path);
        return 0;
    }
    e->is_entered = S_ISDIR(e->stat.st_mode);
    if (w->spec->visit(w->spec->arg, e, err) != 0)
        return -1;
    return e->is_entered ? enter_directory(w, e, err) : 0;
}

static bool is_skipped_at_top(const struct walk *w, const char *name)
{
    return w->spec->skips_system_entries
               ? dc_fs_is_system_entry(name)
               : dc_is_unused_lost_found(w->root.root, name, w->spec->left);
}

static void leave_directory(struct walk *w)
{
    struct level *l = &w->levels[--w->depth];

    close_directory(l);
    dc_buf_free(&l->queue);
}

/* Visits the innermost directory's next name, or returns to its parent. */
static int visit_next_name(struct walk *w, struct dc_err *err)
{
    struct level *l = &w->levels[w->depth - 1];
    struct walk_entry e = {
        .path = w->path, .depth = w->depth, .name_at = l->next, .ahead = w->ahead};
    const char *name = NULL;

    w->path[l->path_len] = '\0';
    const int rc = get_next_name(w, l, &name, err);
    if (rc != 0 || !name) {
        leave_directory(w);
        return rc;
    }
    listing_progress_add_step(&w->progress);
    if (w->depth == 1 && is_skipped_at_top(w, name))
        return 0;
    const size_t size = strlen(name) + 1;
    if (l->path_len + 1 + size >= PATH_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "a path has more than %zu bytes; shorten the names in it",
                       PATH_MAX - 1 - sizeof "./");
    w->path[l->path_len] = '/';
    e.name = memcpy(w->path + l->path_len + 1, name, size);
    e.dir = dirfd(l->dir);
    return visit_entry(w, &e, err);
}

bool tree_walk_is_caused_by_change(const struct dc_err *err)
{
    return err->kind == DC_CHANGED || err->sys == ENOENT || err->sys == ENOTDIR ||
           err->sys == ELOOP || err->sys == ESTALE;
}

/* Looks the current path up from the root, because the open directories may be stale. */
static bool is_path_gone(struct walk *w)
{
    char *slash = strrchr(w->path, '/');
    dc_autoclose int parent = -1;
    struct dc_err err = {0};
    struct stat st;

    if (!slash)
        return false;
    *slash = '\0';
    const int rc = tree_open_source_dir(&w->root, w->path, &parent, &err);
    *slash = '/';
    if (rc != 0)
        return err.sys != ESTALE && tree_walk_is_caused_by_change(&err);
    return fstatat(parent, slash + 1, &st, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT;
}

static int visit_all(struct walk *w, struct dc_err *err)
{
    struct walk_entry root = {.dir = w->root.root, .name = ".", .path = w->path};

    if (check_cancelled(w, err) != 0 || visit_entry(w, &root, err) != 0)
        return -1;
    while (w->depth > 0) {
        if (check_cancelled(w, err) != 0)
            return -1;
        if (visit_next_name(w, err) == 0)
            continue;
        if (!is_tolerated(w, err))
            return -1;
        if (!is_path_gone(w))
            dc_left_out_add(w->spec->left, DC_LEFT_CHANGING, NULL, w->path);
        dc_err_clear(err);
    }
    return 0;
}

int tree_walk(const struct walk_spec *spec, struct dc_err *err)
{
    dc_autofree struct walk *w = calloc(1, sizeof *w);
    char show[ENTRY_PATH_SHOW];

    if (!w)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    w->spec = spec;
    w->progress.watch = spec->watch;
    w->root = *spec->root;
    w->root.crosses_mounts = true;
    w->unsorted_names = spool_in_spill_dir(spec->spill_dir);
    w->names = spec->sorted_names ? spec->sorted_names : &w->unsorted_names;
    w->sorter = (struct sorter){
        .compare = compare_names,
        .memory_bytes = SORT_BYTES,
        .too_many = "the directory has too many files: more than 30 million. Move some of them "
                    "to other directories",
        .runs = spool_in_spill_dir(spec->spill_dir)};
    w->path[0] = '.';
    w->ahead = read_ahead_new(&w->root, spec->reads_ahead);
    if (w->ahead)
        w->scout = dir_scout_new(&w->root, spec->sorted_names != NULL);
    const int rc = visit_all(w, err);
    dir_scout_free_at(&w->scout);
    read_ahead_free_at(&w->ahead);
    listing_progress_report(&w->progress);
    if (rc != 0 && err->kind != DC_CANCELLED)
        (void)dc_wrap(err, "%s", entry_path_show(w->path, show));
    while (w->depth > 0)
        leave_directory(w);
    sorter_done(&w->sorter);
    spool_done(&w->unsorted_names);
    return rc;
}
