// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/part_file.h - a file that is written as TARGET.part, and renamed to TARGET once
 * it is complete and flushed.
 *
 * TARGET.part may be an unrelated file, so ours is marked with an extended attribute. If that
 * name is taken or too long, or the file system has no extended attributes, the file is named
 * TARGET.decant-HASH.part instead. Either way, the next run finds what a crash has left.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "decant/err.h"

#define DC_PART_MARKER "user.decant.part"
/* The byte that stays locked while the file is open. Its writer may lock all bytes below. */
#define DC_PART_LOCK_BYTE (INT64_MAX / 2 + 1)

struct dc_part_file {
    char *target;
    char *path;   /* The temporary name. NULL if the file is closed or has been renamed. */
    int fd;       /* Open for reading and writing, unless `target` is NULL. */
    bool existed; /* The file is from an earlier run. */
};

/* What to do with the file of an earlier run. */
enum dc_part_start {
    DC_PART_DISCARD,
    DC_PART_RESUME,
};

/*
 * Returns whether `path` leads to a link in /proc, as /dev/stdout and /dev/fd/N do. A rename
 * cannot change the file that such a descriptor has open.
 */
bool dc_path_is_descriptor(const char *path);
/* Returns the path that an earlier run would have left, or NULL if out of memory. Free it. */
char *dc_part_file_find(const char *target);
/*
 * Opens and locks the temporary file. A new one gets `mode`, less the umask. Fails with DC_BUSY
 * if another process has it open, and otherwise with DC_DEVICE or DC_NO_SPACE.
 */
int dc_part_file_open(const char *target, enum dc_part_start start, mode_t mode,
                      struct dc_part_file *ret, struct dc_err *err);
/*
 * Flushes the file and durably renames it to the target. Unless `replaces` is set, fails with
 * DC_DEVICE and EEXIST if the target exists. `p->fd` stays open.
 */
int dc_part_file_commit(struct dc_part_file *p, bool replaces, struct dc_err *err);
/* Removes the file, unless it was committed or `keeps` is set. Accepts a zeroed struct. */
void dc_part_file_close(struct dc_part_file *p, bool keeps);
