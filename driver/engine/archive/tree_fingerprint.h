// SPDX-License-Identifier: Apache-2.0
/*
 * archive/tree_fingerprint.h - detects files that were removed, added or cut between two runs
 * of a restore.
 *
 * The fingerprint sums a hash of each entry's path and file size, so it needs no memory
 * and no order. It is computed from the archive, and again from the finished directory. Names
 * in the root that the storage may create, such as lost+found, do not count.
 */
#pragma once
#include <archive_entry.h>
#include <stdbool.h>
#include <stdint.h>

#include "archive/safe_paths.h"

/* Returns `sum` with the entry `e`, which has just been created at `path`. */
uint64_t tree_fingerprint_add_entry(uint64_t sum, struct tree *t, const char *path,
                                    struct archive_entry *e);

struct tree_fingerprint {
    uint64_t sum;
    bool has_root; /* The root directory has been added. */
    /* Optional. Returns true for further names in the root that do not count. */
    bool (*is_foreign)(const void *arg, const char *name);
    const void *arg;
};

/* Adds the entries of the open directory at `path` to the struct tree_fingerprint `arg`. */
int tree_fingerprint_add_directory(void *arg, const char *path, int fd, struct dc_err *err);
