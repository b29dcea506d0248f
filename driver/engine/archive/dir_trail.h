// SPDX-License-Identifier: Apache-2.0
/*
 * archive/dir_trail.h - opens directories of a source tree that are close to each other.
 *
 * A sandboxed reader has no openat2(2), and so needs a system call for each component of a
 * path. The trail keeps the innermost directories of the last path open, and starts from one of
 * them if it can. It follows no symlinks, but crosses mount points.
 */
#pragma once
#include <limits.h>
#include <stddef.h>

#define DIR_TRAIL_LEVELS 4u

/* Set `root`, which is borrowed, and zero the rest. */
struct dir_trail {
    int root;

    /* --- Private --- */
    /*
     * The levels from `first` up to `end` are open. Level n is in open[n % DIR_TRAIL_LEVELS].
     */
    size_t first, end;
    struct {
        int fd;
        size_t path_len;
    } open[DIR_TRAIL_LEVELS];
    char path[PATH_MAX];
};

/*
 * Returns an O_PATH descriptor for the first `len` bytes of `path`, which are "." or "./a/b".
 * It is borrowed until the next call. Returns -1 with errno set on failure.
 */
int dir_trail_open(struct dir_trail *t, const char *path, size_t len);
void dir_trail_done(struct dir_trail *t);
