// SPDX-License-Identifier: Apache-2.0
/*
 * archive/deferred_dir_meta.c - applies directory metadata after all entries have been
 * unpacked.
 */
#include "archive/entry_metadata.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "archive/xattrs.h"
#include "decant/cleanup.h"

struct deferred_dir {
    uint64_t sequence; /* Sequence number, in archive order. */
    struct timespec mtime;
    mode_t mode;
    uint32_t path_len, acl_len;
    char bytes[]; /* The NUL-terminated path, followed by the default ACL. */
};

/*
 * Sorts by path in reverse, which puts children before their parents. Among duplicates, the
 * latest comes first.
 */
static int compare_dirs(const void *a, const void *b)
{
    const struct deferred_dir *x = a, *y = b;
    int order = strcmp(y->bytes, x->bytes);

    if (order != 0)
        return order;
    return x->sequence > y->sequence ? -1 : x->sequence < y->sequence;
}

/* --- Recording --- */

int deferred_dirs_add(struct deferred_dirs *l, const char *path, mode_t mode,
                      const struct timespec *mtime, const void *acl, size_t acl_len,
                      struct dc_err *err)
{
    size_t path_len = strlen(path) + 1;
    size_t bytes = sizeof(struct deferred_dir) + path_len + acl_len;

    if (l->n_recorded == 0)
        l->sorter = (struct sorter){
            .compare = compare_dirs,
            .memory_bytes = l->max_bytes > 0 ? l->max_bytes : DEFERRED_MEMORY_MAX,
            .too_many = "the archive has too many directories; unpack it in parts",
            .runs = spool_in_target(l->root)};
    dc_autofree struct deferred_dir *d = malloc(bytes);
    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "record a directory's metadata");
    *d = (struct deferred_dir){.sequence = l->n_recorded++,
                               .mtime = *mtime,
                               .mode = mode,
                               .path_len = (uint32_t)path_len,
                               .acl_len = (uint32_t)acl_len};
    memcpy(d->bytes, path, path_len);
    if (acl_len > 0)
        memcpy(d->bytes + path_len, acl, acl_len);
    if (l->on_add)
        l->on_add(l->arg, path, mode, mtime, acl, acl_len);
    return sorter_add(&l->sorter, d, bytes, err);
}

/* --- Applying --- */

static int set_default_acl(const struct meta_writer *w, const struct deferred_dir *d, int fd,
                           struct dc_err *err)
{
    const struct meta_place place = {.fd = fd, .name = "", .path = d->bytes};
    bool is_set = true;

    if (meta_place_set_attribute(&place, w->options, ACL_DEFAULT, d->bytes + d->path_len,
                                 d->acl_len, &is_set, err) != 0)
        return -1;
    if (!is_set)
        meta_skipped_add(w->left, ACL_DEFAULT, d->bytes);
    return 0;
}

static int set_dir_metadata(const struct deferred_dirs *l, const struct deferred_dir *d,
                            struct tree *t, struct dc_err *err)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, d->mtime};
    dc_autoclose int fd = -1;

    if (tree_open_dir(t, d->bytes, &fd, err) != 0 ||
        (l->visit && l->visit(l->visit_arg, d->bytes, fd, err) != 0) ||
        (d->acl_len > 0 && set_default_acl(l->writer, d, fd, err) != 0))
        return -1;
    if (fchmod(fd, d->mode) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
    if (futimens(fd, times) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its modification time");
    return tree_flush_entry(t, fd, err);
}

struct apply_state {
    const struct deferred_dirs *list;
    struct tree *tree;
    char last[PATH_MAX]; /* The previous record's path. */
};

/*
 * Applies a record unless it repeats the previous path. The latest duplicate sorts first, so it
 * wins.
 */
static int apply_record(void *arg, const void *record, struct dc_err *err)
{
    const struct deferred_dir *d = record;
    struct apply_state *a = arg;
    char show[ENTRY_PATH_SHOW];

    if (strcmp(a->last, d->bytes) == 0) {
        if (!a->list->rejects_duplicates)
            return 0;
        (void)tree_fail_duplicate(err);
        return dc_wrap(err, "entry %s", entry_path_show(d->bytes, show));
    }
    memcpy(a->last, d->bytes, d->path_len);
    if (set_dir_metadata(a->list, d, a->tree, err) != 0)
        return dc_wrap(err, "entry %s", entry_path_show(d->bytes, show));
    return 0;
}

int deferred_dirs_apply(struct deferred_dirs *l, struct tree *t, struct dc_err *err)
{
    struct apply_state a = {.list = l, .tree = t, .last = "/"}; /* No entry has this path. */

    return sorter_drain(&l->sorter, apply_record, &a, err);
}

void deferred_dirs_done(struct deferred_dirs *l)
{
    sorter_done(&l->sorter);
    *l = (struct deferred_dirs){0};
}
