// SPDX-License-Identifier: Apache-2.0
/*
 * archive/meta.h - owner, permissions, attributes and times of what was unpacked.
 *
 * The order counts: a new owner takes set-id bits and capabilities away; a file that only its
 * owner may read takes no attribute from others; access lists settle permissions.
 */
#pragma once
#include <archive_entry.h>
#include <sys/stat.h>

#include "archive/deferred_dir_meta.h"
#include "archive/untar_sink.h"

/* What an archive says of an entry, checked. */
struct meta {
    mode_t mode; /* permissions, and set-id and sticky bits as far as they are kept */
    uid_t uid;
    gid_t gid;
    struct timespec times[2]; /* for utimensat: access is left alone */
};

#define META_LEFT 200
/*
 * Attributes that the file system did not take. The unpacking thread counts after it has written
 * the name of the first, so that others may read that once there is one.
 */
struct meta_left {
    _Atomic uint64_t n;
    char first[META_LEFT]; /* "user.colour of dir/file", for display */
};

/* A regular file, open for writing; the last thing that is done to it. */
int meta_file(int fd, struct archive_entry *e, const struct dc_archive_ways *ways,
              struct meta_left *left, struct dc_err *err);
/* A directory that will still be filled: what must wait is noted down for then. */
int meta_dir(int fd, const char *path, struct archive_entry *e,
             const struct dc_archive_ways *ways, struct meta_left *left, struct later *later,
             struct dc_err *err);
/* A symbolic link, device node or fifo. */
int meta_name(int dir, const char *name, struct archive_entry *e,
              const struct dc_archive_ways *ways, struct dc_err *err);
