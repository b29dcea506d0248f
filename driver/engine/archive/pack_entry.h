// SPDX-License-Identifier: Apache-2.0
/* archive/pack_entry.h - collects a file's metadata for its archive entry. */
#pragma once
#include <archive_entry.h>
#include <limits.h>
#include <stdint.h>
#include <sys/stat.h>

#include "archive/omitted_items.h"
#include "decant/err.h"

/*
 * Opens a regular file or directory and refreshes *st. Leaves *ret unchanged for other types,
 * since opening a FIFO blocks and opening a device has side effects. Fails with DC_CHANGED if
 * the file was replaced.
 */
int pack_open(int dir, const char *name, struct stat *st, int *ret, struct dc_err *err);
/* Reads a symlink's target. */
int pack_read_symlink(int dir, const char *name, char ret[PATH_MAX], struct dc_err *err);

/* Copies the owner, mode, mtime, size and device number into the entry. */
void pack_stat(struct archive_entry *e, const struct stat *st);

struct attribute_source {
    /* As for attribute_read(). */
    int dir;
    const char *name;
    /* Read through the sandbox's parent, which finds the file by the entry's path. */
    bool asks_parent;
};

/*
 * Adds the extended attributes and ACLs. Call this after pack_stat(). Those that cannot be
 * preserved are recorded in `left`, which may be NULL.
 */
int pack_attributes(struct archive_entry *e, const struct attribute_source *from,
                    struct dc_left_out *left, struct dc_err *err);
