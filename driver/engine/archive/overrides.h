// SPDX-License-Identifier: Apache-2.0
/* archive/overrides.h - applies the user's patterns, owner and permissions to an archive. */
#pragma once
#include "archive/safe_paths.h"
#include "archive/untar_sink.h"

struct archive_entry;

/* State for applying overrides. Set `wanted` and zero the rest. */
struct overrides {
    const struct dc_archive_overrides *wanted;
    uint64_t included, excluded; /* one bit for each pattern that has matched */
    bool has_file, has_root;
    char previous[PATH_MAX]; /* the last path whose parent directories were adjusted */
};

/*
 * Returns whether the include and exclude patterns select the entry. If so, applies the user's
 * owner and permissions, if any, to `e`.
 */
bool overrides_select_entry(struct overrides *o, const char *path, struct archive_entry *e);
/*
 * Creates the parent directories of `path` with the user's owner and permissions, if any were
 * given. An archive need not have entries for these directories.
 */
int overrides_adjust_parents(struct overrides *o, struct tree *t, const char *path,
                             struct dc_err *err);
/*
 * Call this after the last entry. Fails with DC_NOT_FOUND if an include pattern matched nothing
 * or no file is left.
 */
int overrides_check_patterns(const struct overrides *o, struct dc_err *err);
