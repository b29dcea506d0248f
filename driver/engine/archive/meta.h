// SPDX-License-Identifier: Apache-2.0
/*
 * archive/meta.h - owner, permissions, attributes and times of what was unpacked.
 *
 * The order counts: a new owner takes set-id bits and capabilities away; a file that only its
 * owner may read takes no attribute from others; access lists settle permissions.
 */
#pragma once
#include <archive_entry.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <time.h>

#include "archive/confined_tree.h"
#include "archive/untar_sink.h"
#include "decant/err.h"

/*
 * What directories get when all is in them: permissions that could lock us
 * out, times that each new entry changes, access lists that new files would inherit.
 */

/*
 * Some 130,000 directories; the rest of a fill's memory is the buffers'. What does not fit is sorted
 * and put aside in a file without a name below the root, up to 1024 times.
 */
#define LATER_BYTES (16u << 20)
enum { LATER_RUNS = 1024 };

struct later_dir;

struct deferred_dirs {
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
int deferred_dirs_add(struct deferred_dirs *l, const char *path, mode_t mode,
                      const struct timespec *mtime, const void *acl, size_t acl_len,
                      struct dc_err *err);
/* From the deepest upwards. Of directories that were named twice the last word counts. */
int deferred_dirs_apply(struct deferred_dirs *l, struct tree *t, struct dc_err *err);
void deferred_dirs_done(struct deferred_dirs *l);

/* --- Files --- */

/* What an archive says of an entry, checked. */
struct meta {
    mode_t mode; /* permissions, and set-id and sticky bits as far as they are kept */
    uid_t uid;
    gid_t gid;
    bool has_owner;           /* it is wanted, and the storage has not refused it */
    struct timespec times[2]; /* for utimensat: access is left alone */
};

#define META_LEFT 200
/*
 * Attributes that the file system did not take. The unpacking thread counts after it has written
 * the name of the first, so that others may read that once there is one.
 */
struct meta_left {
    _Atomic uint64_t n;
    char first[META_LEFT];   /* "user.colour of dir/file", for display */
    _Atomic uint64_t owners; /* that it did not take either */
};

/* A regular file, open for writing; the last thing that is done to it. */
int meta_file(int fd, struct archive_entry *e, const struct dc_archive_options *options,
              struct meta_left *left, struct dc_err *err);
/* A directory that will still be filled: what must wait is noted down for then. */
int meta_dir(int fd, const char *path, struct archive_entry *e,
             const struct dc_archive_options *options, struct meta_left *left,
             struct deferred_dirs *later, struct dc_err *err);
/*
 * For a confined process, which has no CAP_SYS_ADMIN: set one of the privileged attributes of attribute.h on an entry below the
 * directory. No link is followed, and the entry is not opened. Answers 0 or an errno.
 */
int meta_set_privileged(const char *directory, const char *entry, const char *name,
                        const void *value, size_t size);
/* A symbolic link, device node or fifo. */
int meta_name(int dir, const char *name, struct archive_entry *e,
              const struct dc_archive_options *options, struct meta_left *left,
              struct dc_err *err);
