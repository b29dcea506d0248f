// SPDX-License-Identifier: Apache-2.0
/*
 * backups/directory.h - saves one directory of a backup on the user's computer.
 *
 * It has a temporary name until it is complete. Files belong to the user, and get no setuid bits.
 */
#pragma once
#include "archive/tar_entries.h"
#include "base/text/json.h"

struct backups_directory {
    const char
        *from; /* its path in the volume, without "./" or a trailing slash; "." for all */
    const char *to;
    char *part; /* the temporary name; NULL before the first entry */
    struct tree tree;
    json_t *directories; /* [path, mode, time] of each, applied last */
    /* Hard links whose content is stored outside the directory: arrays of paths, by that entry. */
    json_t *links;
};

/* The part of a path in the volume below d->from: "" for itself, or NULL if it is elsewhere. */
const char *backups_directory_locate(const struct backups_directory *d, const char *path);
/* Save the entry if it is in the directory. */
int backups_directory_add(struct backups_directory *d, struct dc_tar_entries *tar,
                          const struct dc_tar_entry *e, struct dc_err *err);
/* In a second pass over the volume: save the entry if it is in d->links. */
int backups_directory_add_linked(struct backups_directory *d, struct dc_tar_entries *tar,
                                 const struct dc_tar_entry *e, struct dc_err *err);
/* Flush the directory, and give it its final name. */
int backups_directory_finish(struct backups_directory *d, struct dc_err *err);
/* Removes an unfinished directory. A zeroed one is allowed. */
void backups_directory_done(struct backups_directory *d);
