// SPDX-License-Identifier: Apache-2.0
/* fuzz/scratch_dir.h - a directory to unpack into, inside another in which nothing else may appear. */
#pragma once
#include <limits.h>

struct scratch_dir {
    char outer[PATH_MAX - 4], path[PATH_MAX];
};

/* Creates the directory in $TMPDIR. */
void scratch_dir_make(struct scratch_dir *d);
/* Aborts if anything has appeared beside it. */
void scratch_dir_remove(const struct scratch_dir *d);

/* The names in a directory, without "." and "..". */
unsigned scratch_count_names(const char *path);

/* Skips the flush, because the files are deleted at once. Link with --wrap=syncfs. */
int __wrap_syncfs(int fd);
