// SPDX-License-Identifier: Apache-2.0
/*
 * copy/disk_file.h - restores the backup of a directory that contained only disk.img into a
 * directory. Such a backup is stored as a disk, so disk.img is written like any other file.
 */
#pragma once
#include "copy/arguments.h"
#include "fill/replacement.h"

/* Call copy_disk_file_done() on it. */
struct copy_disk_file {
    char *directory; /* NULL unless the copy restores such a backup. */
    /* The recorded metadata, with the user's owner and permissions. */
    struct dc_file_stat file, root;
    bool lacks_owner;
};

/*
 * Changes `target` from the directory to its disk.img. `spec` is that of the fill into the
 * directory. Fails with DC_NOT_EMPTY if the directory has other files.
 */
int copy_disk_file_begin(struct copy_disk_file *d, const struct dc_disk_file_record *record,
                         const struct dc_fill_spec *spec, struct copy_target *target,
                         struct dc_err *err);
/* Like dc_replacement_commit(), but also applies the metadata. */
int copy_disk_file_commit(struct copy_disk_file *d, struct dc_replacement *file,
                          struct dc_err *err);
void copy_disk_file_done(struct copy_disk_file *d); /* Accepts a zeroed struct. */
