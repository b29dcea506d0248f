// SPDX-License-Identifier: Apache-2.0
/*
 * archive/ceph_fuse.h - makes metadata durable on ceph-fuse, where fsync(2) is not enough.
 *
 * When a client dies, Ceph's metadata server (MDS) resets the mtime of every file for which the
 * client held a write capability to the time of the last write, even if another mtime was
 * flushed. ceph-fuse keeps that capability for about five seconds after close(2), but releases
 * it at once if the MDS revokes any other capability while the file is closed.
 *
 * On other file systems these functions do nothing.
 */
#pragma once
#include <stddef.h>

#include "archive/safe_paths.h"

/*
 * A file's capability is released after this many further files. By then file_readback.c has
 * closed the file too, and the kernel's asynchronous release has reached ceph-fuse.
 */
enum { CEPH_FUSE_PENDING = 256 };

struct ceph_fuse_files {
    struct tree *tree;                /* Borrowed. NULL if the tree is not on ceph-fuse. */
    char *pending[CEPH_FUSE_PENDING]; /* Ring buffer of owned paths. */
    size_t added;
};

void ceph_fuse_init(struct ceph_fuse_files *f, struct tree *t);
void ceph_fuse_done(struct ceph_fuse_files *f);
/* Queues a complete, flushed and closed file for release of its write capability. */
int ceph_fuse_add_file(struct ceph_fuse_files *f, const char *path, struct dc_err *err);
/*
 * Makes file times durable, as well as the metadata of symlinks and device nodes, which cannot
 * be opened for fsync(2). All files must be closed.
 */
int ceph_fuse_flush(struct ceph_fuse_files *f, struct dc_err *err);

/* Makes the metadata of a single closed file durable. */
int ceph_fuse_flush_file(const char *directory, const char *name, struct dc_err *err);
