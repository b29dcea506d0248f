// SPDX-License-Identifier: Apache-2.0
/*
 * copy/replacement.h - the new file that a copy writes, and that takes the place of TARGET only
 * once it is complete.
 */
#pragma once
#include "base/system/part_file.h"
#include "copy/arguments.h"
#include "sink/target.h"

struct copy_replacement {
    struct dc_part_file part; /* The fill writes to `part.path`. */
    const char *journal;      /* Borrowed. NULL without --journal. */
    bool is_in_journal; /* The journal may describe the new file from the start of this run. */
    bool has_old;
    /* A backup is restored to a new file. Only its owner has access until it is complete. */
    bool is_private;
    /* The existing TARGET. Its lock keeps a VM from starting on a file that will be deleted. */
    struct dc_target old;
    bool has_same_access; /* The new file has the owner and permissions of the old one. */
};

/*
 * Locks the file at `path`, if there is one, and opens the new file. Fails with DC_BUSY if
 * either is in use, with DC_DEVICE if the file cannot be replaced, and with DC_PRECONDITION if
 * the new file is SOURCE or the journal. `*r` must be zeroed, and closed even after a failure.
 */
int copy_replacement_open(struct copy_replacement *r, const char *path,
                          const struct copy_source *source, const char *journal,
                          struct dc_err *err);
/* Renames the complete file. `r->part.path` is NULL afterwards if TARGET was replaced. */
int copy_replacement_commit(struct copy_replacement *r, struct dc_err *err);
/* Returns whether the journal needs the new file. `was_written` refers to this run. */
bool copy_replacement_is_resumable(const struct copy_replacement *r, bool was_written);
/* Removes the new file, unless it was committed or `keeps` is set. Accepts a zeroed struct. */
void copy_replacement_close(struct copy_replacement *r, bool keeps);
