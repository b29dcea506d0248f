// SPDX-License-Identifier: Apache-2.0
/*
 * backups/extract_directory.h - saves one directory of a backup on the user's computer.
 *
 * The directory has a temporary name until it is complete. Files belong to the user, and get no
 * setuid bits.
 */
#pragma once
#include "archive/tar_entries.h"
#include "base/text/json.h"

struct backups_directory {
    /*
     * Path of the directory in the volume, without "./" or a trailing slash; "." for the whole
     * volume.
     */
    const char *from;
    const char *to;
    /* Temporary name of the output directory; NULL before the first entry. */
    char *temporary_path;
    struct tree tree;
    /* [path, mode, mtime] of each directory, applied after all files are saved. */
    json_t *directories;
    /*
     * Hard links whose target has not been saved. Maps the target's path in the volume to an
     * array of link paths.
     */
    json_t *links;
};

/*
 * Return `path` relative to d->from: "" for the directory itself, or NULL for a path outside
 * it.
 */
const char *backups_directory_relative_path(const struct backups_directory *d,
                                            const char *path);
/* Save the tar entry if it is inside the directory that is being extracted. */
int backups_directory_add(struct backups_directory *d, struct dc_tar_entries *tar,
                          const struct dc_tar_entry *e, struct dc_err *err);
/*
 * Save the tar entry if it is the target of hard links in d->links. Called in a second pass
 * over the volume.
 */
int backups_directory_add_linked(struct backups_directory *d, struct dc_tar_entries *tar,
                                 const struct dc_tar_entry *e, struct dc_err *err);
/* Flush the directory, and give it its final name. */
int backups_directory_finish(struct backups_directory *d, struct dc_err *err);
/* Free `d`, which may be zeroed, and remove the output directory if it is unfinished. */
void backups_directory_done(struct backups_directory *d);
