// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_merge.c - applies deletions, clears conflicting entries, then moves a layer's
 * files.
 */
#include "files/layer_merge.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/entry_path.h"
#include "base/system/files.h"
#include "files/layer_entries.h"
#include "files/name_conflicts.h"

/* --- Sizes --- */

struct measured_dir {
    int fd;
    struct tree_size *sum;
};

static int open_directory(int dir, const char *name, int *ret, struct dc_err *err)
{
    *ret = openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return *ret >= 0 ? 0
                     : dc_fail(err, tree_target_error_kind(errno), errno,
                               "open a directory of the files");
}

static int measure_name(void *arg, const char *name, struct dc_err *err)
{
    const struct measured_dir *d = arg;

    return tree_size_add(d->fd, name, d->sum, err);
}

int tree_size_add(int dir, const char *name, struct tree_size *sum, struct dc_err *err)
{
    dc_autoclose int fd = -1;
    struct stat st;

    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT
                   ? 0
                   : dc_fail(err, tree_target_error_kind(errno), errno, "count the files");
    if (S_ISDIR(st.st_mode))
        return open_directory(dir, name, &fd, err) == 0
                   ? dc_dir_each(fd, measure_name, &(struct measured_dir){fd, sum}, err)
                   : -1;
    sum->files++;
    sum->bytes += S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0;
    return 0;
}

/* --- Deleting --- */

struct lower_dir {
    int fd;
    struct layer_merge *merge;
};

static int move_name_aside(void *arg, const char *name, struct dc_err *err)
{
    const struct lower_dir *d = arg;
    char number[24], show[ENTRY_PATH_SHOW];
    struct stat st;

    do /* Skip names used by an earlier run. */
        (void)snprintf(number, sizeof number, "%" PRIu64, d->merge->number++);
    while (fstatat(d->merge->aside, number, &st, AT_SYMLINK_NOFOLLOW) == 0);
    if (errno != ENOENT || renameat(d->fd, name, d->merge->aside, number) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "remove \"%s\" of a lower layer", entry_path_show(name, show));
    return tree_flush_directory(d->merge->to, d->fd, err);
}

/*
 * Moves `name` in `dir` aside, if it exists, to make way for `path`. A directory is kept if the
 * new entry is one too.
 */
static int remove_name(struct layer_merge *m, int dir, const char *name, const char *path,
                       bool for_directory, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];
    struct stat st;

    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT ? 0
                               : dc_fail(err, tree_target_error_kind(errno), errno,
                                         "look for \"%s\"", entry_path_show(path, show));
    const bool is_directory = S_ISDIR(st.st_mode);
    if (is_directory && for_directory)
        return 0;
    if (!m->replaces)
        return name_conflicts_fail(path, is_directory || for_directory, err);
    return move_name_aside(&(struct lower_dir){dir, m}, name, err);
}

int layer_merge_delete(struct layer_merge *m, const struct file_entry *e, struct dc_err *err)
{
    dc_autoclose int dir = -1;
    char parent[PATH_MAX];
    bool is_above = false;
    size_t len = 0;
    const char *name = entry_path_basename(e->path, &len);

    /*
     * If a parent is not a directory in the tree, the layer's directory replaces the file or
     * link of that name.
     */
    (void)snprintf(parent, sizeof parent, "%s", e->path);
    for (parent[len] = '\0'; tree_open_dir(m->to, parent, &dir, err) != 0; parent[len] = '\0') {
        if (err->kind != DC_BAD_INPUT || len == 0)
            return -1;
        dc_err_clear(err);
        name = entry_path_basename(parent, &len);
        is_above = true;
        if (len == 0)
            return remove_name(m, m->to->root, name, e->path, true, err);
    }
    if (is_above)
        return remove_name(m, dir, name, e->path, true, err);
    if (strcmp(name, WHITEOUT_OPAQUE) == 0)
        return dc_dir_each(dir, move_name_aside, &(struct lower_dir){dir, m}, err);
    if (strncmp(name, WHITEOUT, strlen(WHITEOUT)) == 0)
        name += strlen(WHITEOUT);
    return remove_name(m, dir, name, e->path, e->kind == FILE_DIRECTORY, err);
}

int layer_merge_remove_conflict(struct layer_merge *m, const char *path, bool for_directory,
                                struct dc_err *err)
{
    const char *name = NULL;
    int dir = -1;

    return tree_make_parent(m->to, path, &dir, &name, err) == 0
               ? remove_name(m, dir, name, path, for_directory, err)
               : -1;
}

/* --- Moving --- */

struct moved_dir {
    int fd;
    struct tree *to;
    char *path; /* Buffer of PATH_MAX bytes, shared by all recursion levels. */
    size_t len; /* Length of this directory's path in the buffer. */
};

static int move_name(void *arg, const char *name, struct dc_err *err);

static int move_directory(int dir, const char *name, struct moved_dir d, struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (open_directory(dir, name, &fd, err) != 0)
        return -1;
    d.fd = fd;
    d.len = strlen(d.path);
    if (dc_dir_each(fd, move_name, &d, err) != 0)
        return -1;
    if (unlinkat(dir, name, AT_REMOVEDIR) != 0) /* Fails if any file was missed. */
        return dc_fail(err, DC_DEVICE, errno, "move all files out of their layer");
    return 0;
}

static int move_name(void *arg, const char *name, struct dc_err *err)
{
    const struct moved_dir *d = arg;
    const size_t room = PATH_MAX - d->len;
    char show[ENTRY_PATH_SHOW];
    const char *last = NULL;
    struct stat st;
    int to = -1;

    if ((size_t)snprintf(d->path + d->len, room, "%s%s", d->len > 0 ? "/" : "", name) >= room)
        return dc_fail(err, DC_CHANGED, 0, "the unpacked files of a layer were renamed");
    if (fstatat(d->fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "look for \"%s\"",
                       entry_path_show(d->path, show));
    if (S_ISDIR(st.st_mode))
        return move_directory(d->fd, name, *d, err);
    if (tree_make_parent(d->to, d->path, &to, &last, err) != 0)
        return -1;
    if (renameat(d->fd, name, to, last) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "move \"%s\" out of its layer", entry_path_show(d->path, show));
    return 0;
}

int layer_merge_move(int dir, const char *name, struct tree *to, struct dc_err *err)
{
    char path[PATH_MAX] = "";
    struct stat st;

    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT)
        return 0; /* An earlier run has already moved everything. */
    return move_directory(dir, name, (struct moved_dir){.to = to, .path = path}, err);
}

/* --- Pruning --- */

struct pruned_dir {
    int fd;
    const struct tree *tree;
    const struct file_list *list;
    char *path; /* Shared by all recursion levels. It has PATH_MAX + 1 bytes. */
    size_t len; /* Length of this directory's path, with its trailing slash. */
};

static int prune_name(void *arg, const char *name, struct dc_err *err)
{
    const struct pruned_dir *d = arg;
    struct pruned_dir below = *d;
    dc_autoclose int fd = -1;
    struct stat st;

    if (fstatat(d->fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISDIR(st.st_mode))
        return 0;
    below.len += (size_t)snprintf(d->path + d->len, PATH_MAX + 1 - d->len, "%s/", name);
    if (below.len > PATH_MAX)
        return dc_fail(err, DC_CHANGED, 0, "the unpacked files of a layer were renamed");
    const bool is_selected = file_list_selects(d->list, d->path);
    if (open_directory(d->fd, name, &fd, err) != 0)
        return -1;
    below.fd = fd;
    if (dc_dir_each(fd, prune_name, &below, err) != 0)
        return -1;
    dc_close_at(&fd);
    if (is_selected)
        return 0;
    if (unlinkat(d->fd, name, AT_REMOVEDIR) == 0)
        return tree_flush_directory(d->tree, d->fd, err);
    return errno == ENOTEMPTY || errno == EEXIST ? 0
                                                 : dc_fail(err, tree_target_error_kind(errno),
                                                           errno, "remove an empty directory");
}

int layer_merge_prune(const struct tree *t, const struct file_list *list, struct dc_err *err)
{
    char path[PATH_MAX + 1];

    if (!file_list_has_patterns(list))
        return 0;
    return dc_dir_each(t->root, prune_name, &(struct pruned_dir){t->root, t, list, path, 0},
                       err);
}
