// SPDX-License-Identifier: Apache-2.0
/*
 * archive/plain_files.h - finds out, for many files in one request, which are plain: they have
 * no extended attribute, ACL or chattr(1) flag that an archive would store or report.
 *
 * A sandboxed reader cannot see trusted.*, so it has to ask its parent about every file. The
 * parent answers with a key for each plain file, which hashes its path, inode number and ctime.
 * If the file changes before the reader opens it, the key does not match. A variant of the key
 * tells that the file has attributes, but none that the reader could not read for itself.
 */
#pragma once
#include <sys/stat.h>

#include "archive/safe_paths.h"
#include "base/system/sandbox_broker.h"

/* A ctime is coarse, so a second change within this time might not alter it. */
#define PLAIN_FILE_MIN_AGE_S 2

/* What the parent has reported about a file's attributes. */
enum file_attributes {
    FILE_ATTRIBUTES_UNKNOWN, /* Only the parent is sure to see all of them. */
    FILE_ATTRIBUTES_NONE,
    FILE_ATTRIBUTES_VISIBLE, /* Only user.* and ACLs, which need no privileges. */
};

/*
 * The parent's side. Sets the key of each path in `batch`, or 0 if the reader has to ask about
 * that file. The batch is untrusted: lookups stay below `t`, and follow no symlinks.
 */
void plain_files_find(struct tree *t, int64_t now_s, struct dc_file_batch *batch);

/* The reader's side: the recent keys. A key may displace another. Initialise it to zero. */
struct plain_files {
    uint64_t keys[16384];
};

/* Stores the keys of a batch that has been answered. */
void plain_files_add(struct plain_files *p, const struct dc_file_batch *batch);
enum file_attributes plain_files_look_up(const struct plain_files *p, const char *path,
                                         const struct stat *st);
