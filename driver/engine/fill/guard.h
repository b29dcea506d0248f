// SPDX-License-Identifier: Apache-2.0
/*
 * fill/guard.h - protects a local source for the duration of a fill: from the fill's own
 * writes (path_conflicts.h), and from other writers (source_hold.h).
 *
 * The process that opens the target has the guard. For a sandboxed fill that is the parent, and
 * the child's guard only identifies the source.
 */
#pragma once
#include <sys/stat.h>

#include "decant/fill.h"
#include "fill/source_hold.h"
#include "sink/target.h"

struct dc_fill_guard {
    const struct dc_fill_spec *spec; /* NULL if the guard checks nothing. */
    struct stat source;              /* Zeroed unless the source is local. */
    struct stat replaced;            /* See dc_fill_guard_add_replaced(). */
    struct dc_source_hold hold;
    /* Once this is set, the fill must stop without another attempt, and report it. */
    struct dc_err err;
};

/*
 * Checks the spec and holds the source. `*g` must be zeroed, and released even after a failure.
 * `spec` must outlive it. Sets `g->err` to DC_BAD_INPUT for a conflict of paths, DC_CHANGED if
 * the source is in use, or DC_BUSY if a loop device connects the source with the target.
 */
int dc_fill_guard_take(struct dc_fill_guard *g, const struct dc_fill_spec *spec);
/*
 * Declares that the target will be renamed to `path`, so that the source must not include that
 * file either. Call this before the fill's loop runs.
 */
void dc_fill_guard_add_replaced(struct dc_fill_guard *g, const char *path);
/*
 * Call this for each file that the source opens, such as a VMDK extent. Sets `g->err` to
 * DC_PRECONDITION if the fill would overwrite it.
 */
void dc_fill_guard_check_input(struct dc_fill_guard *g, int fd, const char *path);
/* Like dc_target_open(), but checks the paths again before and after creating the target. */
int dc_fill_guard_open_target(struct dc_fill_guard *g, bool keep, struct dc_target *ret,
                              struct dc_err *err);
/* Call this regularly. Sets `g->err` if the source has got a writer. */
void dc_fill_guard_renew(struct dc_fill_guard *g);
void dc_fill_guard_release(struct dc_fill_guard *g); /* Accepts a zeroed struct. */

struct dc_fill_guard *dc_fill_get_guard(struct dc_fill *fill);
