// SPDX-License-Identifier: Apache-2.0
/* fuzz/scratch_dir.c - makes OUTER/in, and removes both. */
#include "fuzz/scratch_dir.h"

#include <assert.h>
#include <dirent.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

int __wrap_syncfs(int fd)
{
    (void)fd;
    return 0;
}

void scratch_dir_make(struct scratch_dir *d)
{
    const char *tmp = getenv("TMPDIR");

    (void)snprintf(d->outer, sizeof d->outer, "%s/decant-fuzz.XXXXXX", tmp ? tmp : "/tmp");
    assert(mkdtemp(d->outer));
    (void)snprintf(d->path, sizeof d->path, "%s/in", d->outer);
    assert(mkdir(d->path, 0700) == 0);
}

unsigned scratch_count_names(const char *path)
{
    DIR *d = opendir(path);
    unsigned n = 0;

    assert(d);
    while (readdir(d))
        n++;
    (void)closedir(d);
    return n - 2;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path);
}

void scratch_dir_remove(const struct scratch_dir *d)
{
    struct stat st;

    assert(scratch_count_names(d->outer) == 1 && lstat(d->path, &st) == 0 &&
           S_ISDIR(st.st_mode));
    (void)nftw(d->outer, remove_one, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}
