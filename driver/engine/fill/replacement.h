// SPDX-License-Identifier: Apache-2.0
/*
 * fill/replacement.h - the new file that a fill writes, and that takes the place of the target
 * only once it is complete.
 *
 * dc_fill_start() uses it unless the fill is in place. A sandboxed fill cannot rename files, so
 * its caller uses it instead.
 */
#pragma once
#include "base/system/part_file.h"
#include "decant/fill.h"
#include "sink/target.h"

struct dc_replacement {
    struct dc_part_file part; /* The fill writes to `part.path`. */
    const char *journal;      /* Borrowed. May be NULL. */
    bool is_in_journal; /* The journal may describe the new file from the start of this run. */
    bool has_old;
    /* A backup is restored to a new file. Only its owner has access until it is complete. */
    bool is_private;
    /* The existing target. Its lock keeps a VM from starting on a file that will be deleted. */
    struct dc_target old;
    bool has_same_access; /* The new file has the owner and permissions of the old one. */
    bool is_complete;     /* The new file is kept even if it cannot be renamed. */
};

/*
 * Locks the spec's target, if it exists, and opens the new file. `source` is from
 * dc_source_stat(). Fails with DC_BUSY if either file is in use, with DC_DEVICE if the target
 * cannot be replaced, and with DC_PRECONDITION if the new file is the source or the journal.
 * `*r` must be zeroed, and closed even after a failure.
 */
int dc_replacement_open(struct dc_replacement *r, const struct dc_fill_spec *spec,
                        const struct stat *source, struct dc_err *err);
/*
 * Renames the complete file. `r->part.path` is NULL afterwards if the target was replaced. A
 * restored backup gets the access in `record`, unless that is NULL.
 */
int dc_replacement_commit(struct dc_replacement *r, const struct dc_disk_file_record *record,
                          struct dc_err *err);
/*
 * Removes an incomplete file, unless the journal can resume it. `p` and `err` are the result of
 * the fill. Updates `touched` and `note` in `p` to describe the target. Accepts a zeroed
 * struct.
 */
void dc_replacement_close(struct dc_replacement *r, struct dc_fill_progress *p,
                          const struct dc_err *err);
