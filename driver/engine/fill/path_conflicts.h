// SPDX-License-Identifier: Apache-2.0
/*
 * fill/path_conflicts.h - finds the paths in a fill's spec that must not be written to.
 *
 * Files are compared by inode and block devices by number, so links and bind mounts make no
 * difference. These functions do not work in the sandbox.
 */
#pragma once
#include <stdbool.h>
#include <sys/stat.h>

#include "decant/fill.h"

/* If several apply, the first one is reported. */
enum dc_path_conflict {
    DC_CONFLICT_NONE,
    DC_CONFLICT_TARGET_IS_SOURCE,
    DC_CONFLICT_TARGET_IN_DEV, /* A target file is, or would be created, in /dev. */
    DC_CONFLICT_JOURNAL_IS_SOURCE,
    DC_CONFLICT_JOURNAL_IS_TARGET,
    DC_CONFLICT_JOURNAL_IN_DEV,
    DC_CONFLICT_JOURNAL_TEMPORARY, /* The journal's temporary file is the source or target. */
};

/*
 * Identifies the file or device that a source reads. `*ret` is zeroed if there is none, or if
 * it cannot be found. Fails with DC_NO_MEMORY.
 */
int dc_source_stat(const struct dc_source_spec *source, struct stat *ret, struct dc_err *err);
/* Returns whether `path` exists and is `file`, which may be zeroed. */
bool dc_path_is_file(const char *path, const struct stat *file);
/* Returns whether `file` is the journal or its temporary file. `journal` may be NULL. */
bool dc_journal_writes_file(const char *journal, const struct stat *file);

/* `source` is from dc_source_stat(). The target and the journal need not exist. */
enum dc_path_conflict dc_find_path_conflict(const struct dc_fill_spec *spec,
                                            const struct stat *source);
/* Returns 0 for DC_CONFLICT_NONE. Otherwise fails with DC_BAD_INPUT. */
int dc_refuse_path_conflict(const struct dc_fill_spec *spec, enum dc_path_conflict conflict,
                            struct dc_err *err);
