// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/extract_directory.h - saves one directory of a backup on the user's
 * computer.
 *
 * The directory has a temporary name until it is complete. Files belong to the user, and get no
 * setuid bits. Nobody else gets more access to them than in the backup.
 */
#pragma once
#include "archive/entry_metadata.h"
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
    struct dc_archive_options options;
    struct meta_skipped skipped;
    struct meta_writer meta;
    struct deferred_dirs directories; /* Their metadata is applied after all files are saved. */
    bool has_closed_parent;           /* A directory above `from` does not admit everyone. */
    /*
     * Hard links whose target has not been saved. Maps the target's path in the volume to an
     * array of link paths.
     */
    json_t *links;
};

/* `from` and `to` are borrowed. `to` may be NULL if no directory will be saved. */
void backups_directory_init(struct backups_directory *d, const char *from, const char *to);
/*
 * Call for each tar entry outside d->from. What a directory above it protects in the backup is
 * saved without permissions for the group and others.
 */
void backups_directory_observe(struct backups_directory *d, const char *path,
                               const struct dc_tar_entry *e);
/* Give the metadata of `header` to a single file that was saved instead of a directory. */
void backups_directory_set_file_metadata(struct backups_directory *d, int fd,
                                         struct archive_entry *header);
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
/* Print how many entries got fewer permissions than in the backup, if any. */
void backups_directory_report(const struct backups_directory *d);
/* Free `d`, which may be zeroed, and remove the output directory if it is unfinished. */
void backups_directory_done(struct backups_directory *d);
