// SPDX-License-Identifier: Apache-2.0
/*
 * archive/ceph_fuse.c - release the write capability of each file, then flush the MDS journal.
 */
#include "archive/ceph_fuse.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "archive/xattrs.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"

/*
 * An attribute that no file has. In the system namespace, the owner needs no write permission
 * to try removing it.
 */
#define ABSENT_ATTRIBUTE "system.decant.absent"

void ceph_fuse_init(struct ceph_fuse_files *f, struct tree *t)
{
    /* All FUSE file systems have one magic number, but only Ceph has this virtual attribute. */
    const bool is_ceph_fuse =
        t->flushes_each && fgetxattr(t->root, "ceph.dir.entries", NULL, 0) > 0;

    *f = (struct ceph_fuse_files){.tree = is_ceph_fuse ? t : NULL};
}

void ceph_fuse_done(struct ceph_fuse_files *f)
{
    for (size_t i = 0; i < CEPH_FUSE_PENDING; i++)
        free(dc_steal(f->pending[i]));
}

/*
 * Makes ceph-fuse release a file's capabilities by removing a nonexistent attribute. The MDS
 * revokes the attribute caching capability before it notices that there is none.
 */
static int release_file(struct tree *t, char **pending, struct dc_err *err)
{
    dc_autofree char *path = dc_steal(*pending);
    dc_autoclose int dir = -1;
    char in_proc[ATTRIBUTE_PATH];
    size_t parent = 0;

    if (!path)
        return 0;
    const char *name = entry_path_basename(path, &parent);
    if (parent > 0)
        path[parent] = '\0';
    if (tree_open_dir(t, parent > 0 ? path : "", &dir, err) != 0)
        return -1;
    /*
     * A sandboxed process has no /proc, so change directory instead. Nothing else in it uses
     * the working directory.
     */
    if (dc_broker() && fchdir(dir) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "cannot enter a directory of the target");
    (void)lremovexattr(dc_broker() ? name : attribute_path(dir, name, in_proc),
                       ABSENT_ATTRIBUTE);
    return 0;
}

int ceph_fuse_add_file(struct ceph_fuse_files *f, const char *path, struct dc_err *err)
{
    if (!f->tree)
        return 0;
    char **oldest = &f->pending[f->added++ % CEPH_FUSE_PENDING];
    if (release_file(f->tree, oldest, err) != 0)
        return -1;
    *oldest = strdup(path);
    return *oldest ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "path of a file");
}

/*
 * Commits the MDS journal by rewriting the root's mtime and flushing, which also commits all
 * earlier entries.
 */
static int flush_journal(const struct tree *t, struct dc_err *err)
{
    struct stat st;

    if (fstat(t->root, &st) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "cannot flush the target");
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, st.st_mtim};
    (void)futimens(t->root, times); /* This may fail if another user owns the share's root. */
    return tree_flush_entry(t, t->root, err);
}

int ceph_fuse_flush(struct ceph_fuse_files *f, struct dc_err *err)
{
    if (!f->tree)
        return 0;
    /* Waiting for the MDS here gives the last close(2) time to reach ceph-fuse. */
    if (flush_journal(f->tree, err) != 0)
        return -1;
    for (size_t i = 0; i < CEPH_FUSE_PENDING; i++) {
        if (release_file(f->tree, &f->pending[(f->added + i) % CEPH_FUSE_PENDING], err) != 0)
            return -1;
    }
    return flush_journal(f->tree, err);
}

int ceph_fuse_flush_file(const char *directory, const char *name, struct dc_err *err)
{
    DC_AUTO(tree_close) struct tree t = {.root = -1, .cached_dir = -1};
    DC_AUTO(ceph_fuse_done) struct ceph_fuse_files f = {0};

    if (tree_open(directory, &t, err) != 0)
        return -1;
    ceph_fuse_init(&f, &t);
    return ceph_fuse_add_file(&f, name, err) == 0 ? ceph_fuse_flush(&f, err) : -1;
}
