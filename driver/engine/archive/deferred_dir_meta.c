// SPDX-License-Identifier: Apache-2.0
/*
 * archive/deferred_dir_meta.c - applies directory metadata after all entries have been
 * unpacked.
 *
 * Records are collected in memory. When that is full, they are sorted and spilled to a file as
 * one run. At the end the runs are merged.
 */
#include "archive/entry_metadata.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "archive/xattrs.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

struct deferred_dir {
    uint64_t sequence; /* Sequence number, in archive order. */
    struct timespec mtime;
    mode_t mode;
    uint32_t path_len, acl_len;
    char bytes[]; /* The NUL-terminated path, followed by the default ACL. */
};

/* Estimated allocator overhead per record, including its pointer. */
#define OVERHEAD 32

/*
 * Sorts by path in reverse, which puts children before their parents. Among duplicates, the
 * latest comes first.
 */
static int dir_order(const struct deferred_dir *x, const struct deferred_dir *y)
{
    int order = strcmp(y->bytes, x->bytes);

    if (order != 0)
        return order;
    return x->sequence > y->sequence ? -1 : x->sequence < y->sequence;
}

static int dir_compare(const void *a, const void *b)
{
    return dir_order(*(const struct deferred_dir *const *)a,
                     *(const struct deferred_dir *const *)b);
}

static size_t dir_size(const struct deferred_dir *d)
{
    return sizeof *d + d->path_len + d->acl_len;
}

static void dirs_sort(struct deferred_dirs *l)
{
    if (l->len > 0)
        qsort(l->dirs, l->len, sizeof(struct deferred_dir *), dir_compare);
}

static void free_dir_records(struct deferred_dirs *l)
{
    for (size_t i = 0; i < l->len; i++)
        free(l->dirs[i]);
    l->len = 0;
    l->bytes = 0;
}

/* --- Spilling to a file --- */

static int fail_spill(int sys, struct dc_err *err)
{
    return dc_fail(err, tree_target_error_kind(sys), sys,
                   "put aside what its directories get in the end");
}

static int write_spill_record(int fd, const struct deferred_dir *d, uint64_t at,
                              struct dc_err *err)
{
    size_t len = dir_size(d);

    return dc_file_write_at(fd, d, len, at) == len ? 0 : fail_spill(errno, err);
}

static int read_exactly(int fd, void *ret, size_t len, uint64_t at, struct dc_err *err)
{
    if (dc_file_read_at(fd, ret, len, at) == len)
        return 0;
    return fail_spill(errno != 0 ? errno : EIO, err);
}

static int spill_sorted_run(struct deferred_dirs *l, struct dc_err *err)
{
    uint64_t at = l->n_runs > 0 ? l->runs[l->n_runs] : 0;

    if (l->n_runs == DEFERRED_RUNS_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "more directories than can be noted down (%llu); unpack the archive in "
                       "parts",
                       (unsigned long long)l->n_recorded);
    if (l->n_runs == 0)
        l->spill_fd = dc_file_create_anonymous(l->root, ".decant-directories");
    if (l->spill_fd < 0)
        return fail_spill(errno, err);
    l->runs[l->n_runs++] = at;
    dirs_sort(l);
    for (size_t i = 0; i < l->len; i++) {
        if (write_spill_record(l->spill_fd, l->dirs[i], at, err) != 0)
            return -1;
        at += dir_size(l->dirs[i]);
    }
    l->runs[l->n_runs] = at;
    free_dir_records(l);
    return 0;
}

/* --- Recording --- */

static int grow_dir_array(struct deferred_dirs *l, struct dc_err *err)
{
    if (l->len < l->cap)
        return 0;
    size_t cap = l->cap ? 2 * l->cap : 64;
    struct deferred_dir **dirs = realloc(l->dirs, cap * sizeof(struct deferred_dir *));
    if (!dirs)
        return dc_fail(err, DC_NO_MEMORY, 0, "note a directory down");
    l->dirs = dirs;
    l->cap = cap;
    return 0;
}

int deferred_dirs_add(struct deferred_dirs *l, const char *path, mode_t mode,
                      const struct timespec *mtime, const void *acl, size_t acl_len,
                      struct dc_err *err)
{
    size_t path_len = strlen(path) + 1;
    size_t bytes = sizeof(struct deferred_dir) + path_len + acl_len;

    if (l->len > 0 &&
        l->bytes + bytes + OVERHEAD > (l->max_bytes > 0 ? l->max_bytes : DEFERRED_MEMORY_MAX) &&
        spill_sorted_run(l, err) != 0)
        return -1;
    if (grow_dir_array(l, err) != 0)
        return -1;
    struct deferred_dir *d = malloc(bytes);
    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "note a directory down");
    *d = (struct deferred_dir){.sequence = l->n_recorded++,
                               .mtime = *mtime,
                               .mode = mode,
                               .path_len = (uint32_t)path_len,
                               .acl_len = (uint32_t)acl_len};
    memcpy(d->bytes, path, path_len);
    if (acl_len > 0)
        memcpy(d->bytes + path_len, acl, acl_len);
    l->dirs[l->len++] = d;
    l->bytes += bytes + OVERHEAD;
    return 0;
}

/* --- Applying --- */

static int set_dir_metadata(const struct deferred_dir *d, struct tree *t, struct dc_err *err)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, d->mtime};
    dc_autoclose int fd = -1;

    if (tree_open_dir(t, d->bytes, &fd, err) != 0)
        return -1;
    if (d->acl_len > 0 &&
        fsetxattr(fd, ACL_DEFAULT, d->bytes + d->path_len, d->acl_len, 0) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "set its default access list");
    if (fchmod(fd, d->mode) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
    if (futimens(fd, times) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its time");
    return tree_flush_entry(t, fd, err);
}

/*
 * Applies a record unless it repeats the previous path, `last`. The latest duplicate sorts
 * first, so it wins.
 */
static int dir_apply(const struct deferred_dir *d, struct tree *t, char last[PATH_MAX],
                     struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    if (strcmp(last, d->bytes) == 0)
        return 0;
    memcpy(last, d->bytes, d->path_len);
    if (set_dir_metadata(d, t, err) != 0)
        return dc_wrap(err, "entry %s", entry_path_show(d->bytes, show));
    return 0;
}

/* Reads a run's next record at *at. Sets *ret to NULL at the end of the run. */
static int read_run_record(const struct deferred_dirs *l, size_t run, uint64_t *at,
                           struct deferred_dir **ret, struct dc_err *err)
{
    struct deferred_dir head;

    free(*ret);
    *ret = NULL;
    if (*at == l->runs[run + 1])
        return 0;
    if (read_exactly(l->spill_fd, &head, sizeof head, *at, err) != 0)
        return -1;
    dc_autofree struct deferred_dir *d = malloc(dir_size(&head));
    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "read what was noted down of a directory");
    if (read_exactly(l->spill_fd, d, dir_size(&head), *at, err) != 0)
        return -1;
    *at += dir_size(d);
    *ret = dc_steal(d);
    return 0;
}

static int runs_merge(const struct deferred_dirs *l, struct deferred_dir **next, uint64_t *at,
                      struct tree *t, char last[PATH_MAX], struct dc_err *err)
{
    for (size_t i = 0; i < l->n_runs; i++)
        if (read_run_record(l, i, &at[i], &next[i], err) != 0)
            return -1;
    for (;;) {
        size_t first = l->n_runs;

        for (size_t i = 0; i < l->n_runs; i++)
            if (next[i] && (first == l->n_runs || dir_order(next[i], next[first]) < 0))
                first = i;
        if (first == l->n_runs)
            return 0;
        if (dir_apply(next[first], t, last, err) != 0 ||
            read_run_record(l, first, &at[first], &next[first], err) != 0)
            return -1;
    }
}

static int runs_apply(const struct deferred_dirs *l, struct tree *t, char last[PATH_MAX],
                      struct dc_err *err)
{
    dc_autofree struct deferred_dir **next = calloc(l->n_runs, sizeof(struct deferred_dir *));
    dc_autofree uint64_t *at = calloc(l->n_runs, sizeof *at);

    if (!next || !at)
        return dc_fail(err, DC_NO_MEMORY, 0, "read what was noted down of directories");
    memcpy(at, l->runs, l->n_runs * sizeof *at);
    int rc = runs_merge(l, next, at, t, last, err);
    for (size_t i = 0; i < l->n_runs; i++)
        free(next[i]);
    return rc;
}

int deferred_dirs_apply(struct deferred_dirs *l, struct tree *t, struct dc_err *err)
{
    char last[PATH_MAX] = "/"; /* No entry has this path. */

    if (l->n_runs > 0)
        return spill_sorted_run(l, err) != 0 ? -1 : runs_apply(l, t, last, err);
    dirs_sort(l);
    for (size_t i = 0; i < l->len; i++)
        if (dir_apply(l->dirs[i], t, last, err) != 0)
            return -1;
    return 0;
}

void deferred_dirs_done(struct deferred_dirs *l)
{
    free_dir_records(l);
    free(l->dirs);
    if (l->n_runs > 0)
        (void)close(l->spill_fd);
    *l = (struct deferred_dirs){0};
}
