// SPDX-License-Identifier: Apache-2.0
/*
 * archive/meta_place.h - sets the owner or an attribute of one unpacked entry, through the
 * parent process if the sandbox does not allow it, and counts what the target rejects.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "archive/untar_sink.h"
#include "decant/err.h"

struct meta_place {
    int fd;           /* The open entry, or its directory. */
    const char *name; /* The entry's name in that directory, or "" if it is open. */
    const char *path; /* Its path in the tree. */
};

/* Like lchown(2), but returns 0 or an errno value. */
int meta_place_set_owner(const struct meta_place *p, const struct dc_archive_options *options,
                         uid_t uid, gid_t gid);
/* Sets *ret_is_set to false if the target cannot store this attribute or ACL. */
int meta_place_set_attribute(const struct meta_place *p,
                             const struct dc_archive_options *options, const char *name,
                             const void *value, size_t size, bool *ret_is_set,
                             struct dc_err *err);

#define META_SKIPPED_NAME_SIZE 200
/*
 * Counts the attributes that the file system rejected. The unpacking thread writes `first`
 * before incrementing n, so other threads may read it once n > 0.
 */
struct meta_skipped {
    _Atomic uint64_t n;
    char first[META_SKIPPED_NAME_SIZE]; /* "user.colour of dir/file", for display */
    _Atomic uint64_t owners;            /* Entries whose owner the storage rejected. */
    _Atomic uint64_t reduced;           /* See `access_reduced` in struct dc_archive_counts. */
};

void meta_skipped_add(struct meta_skipped *left, const char *attribute, const char *entry);
