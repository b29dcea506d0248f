// SPDX-License-Identifier: Apache-2.0
/*
 * archive/deferred_dir_meta.h - what directories get when all is in them: permissions that could lock us
 * out, times that each new entry changes, access lists that new files would inherit.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#include "archive/confined_tree.h"
#include "decant/err.h"

/*
 * Some 130,000 directories; the rest of a fill's memory is the buffers'. What does not fit is sorted
 * and put aside in a file without a name below the root, up to 1024 times.
 */
#define LATER_BYTES (16u << 20)
enum { LATER_RUNS = 1024 };

struct later_dir;

struct later {
    int root;     /* borrowed: the directory that is unpacked into */
    size_t most;  /* bytes that may be held; 0: LATER_BYTES        */
    size_t bytes; /* that are                                      */
    struct later_dir **dirs;
    size_t len, cap;
    uint64_t turns;                /* words of the archive so far */
    int aside;                     /* where runs begin only       */
    size_t n_runs;                 /* 0: aside is not open        */
    uint64_t runs[LATER_RUNS + 1]; /* where each begins in it; the last: where it ends */
};

/*
 * acl: the default list as an attribute, copied; NULL: none. NO_SPACE when the file system has no
 * room for what is put aside; UNSUPPORTED when they are too many even so: above 100 million.
 */
int later_add(struct later *l, const char *path, mode_t mode, const struct timespec *mtime,
              const void *acl, size_t acl_len, struct dc_err *err);
/* From the deepest upwards. Of directories that were named twice the last word counts. */
int later_apply(struct later *l, struct tree *t, struct dc_err *err);
void later_done(struct later *l);
