// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/standalone.h - safeguards for a push without a VolumeExport, which would
 * reserve a new directory. The push itself must protect existing backups and mark its own.
 */
#pragma once

#include "chain/names.h"
#include "push/ownership/unreadable_target.h"
#include "push/replacement.h"
#include "push/store_prefix.h"

/* Marker key whose value is "files" or "disk". */
#define DC_MARKER_CONTENT "\ncontent "

/* Marker key whose value identifies the disk or directory that was pushed. */
#define DC_MARKER_SOURCE  "\nsource "
#define DC_SOURCE_ID_SIZE 256
#define DC_PUSH_RUN_SIZE  17

/*
 * Builds the value for DC_MARKER_SOURCE from `id` or, if that is NULL, from this host's name
 * and the path. It starts with a hash, because the rest may be truncated.
 */
int dc_standalone_identify_source(const char *path, const char *id, char ret[DC_SOURCE_ID_SIZE],
                                  struct dc_err *err);

/*
 * Returns the real name of the base backup `since`, which may be a symbolic link that moves
 * later. Returns NULL and sets `why_not` if an index cannot reference the link's target.
 */
const char *dc_standalone_resolve_base(const struct dc_store_prefix *f, const char *since,
                                       char buffer[DC_CHAIN_NAME + 1], struct dc_err *why_not);

/*
 * Checks that the object or chain at the store's URL may be written. Fails with DC_EXISTS if it
 * is on hold or a backup depends on it. *ret_replaces is whether the volume already has an
 * index in f.
 */
int dc_standalone_check_target(const struct dc_store_prefix *f, bool *ret_replaces,
                               struct dc_err *err);

/*
 * After the index at the store's URL was replaced, sets *ret if a push that overlapped may have
 * taken the old backup as its base.
 */
int dc_standalone_find_late_dependant(const struct dc_store_prefix *f, bool *ret,
                                      struct dc_err *err);

/*
 * The marker of a pushed chain. It is not written if a VolumeExport owns the directory.
 *
 * Overlapping pushes would write the same data object. Each puts a random ID into the marker,
 * and publishes its data and its index only while it finds that ID there.
 */
struct dc_push_marker {
    const struct dc_store_prefix *prefix;
    const struct dc_replaced_backup *old;
    const char *data;  /* The name of the new data object. */
    const char *since; /* The base backup, or NULL. */
    const char *source;
    bool is_tree;
    enum dc_target_access access;

    /* --- Set by dc_push_marker_begin() --- */
    bool is_owned;
    char run[DC_PUSH_RUN_SIZE];
    char *earlier;      /* The marker that was stored before this push, or NULL. */
    char *current;      /* The text that describes the old backup, or NULL if there is none. */
    struct dc_buf text; /* The text that describes the new backup. */
};

/*
 * Writes the marker before the upload, or only prepares it for a DC_TARGET_HIDDEN. An old
 * backup keeps its date and source.
 */
int dc_push_marker_begin(struct dc_push_marker *m, struct dc_err *err);
/* Fails with DC_EXISTS if another push has rewritten the marker. Accepts a zeroed struct. */
int dc_push_marker_check(const struct dc_push_marker *m, struct dc_err *err);
/*
 * For a replacement, makes the new text apply as soon as the index with this ID is stored. The
 * backup gets the current time, so that no earlier test result counts for it.
 */
int dc_push_marker_prepare(struct dc_push_marker *m, const char *index_id, struct dc_err *err);
/* Writes only the new text, after the index was replaced or a hidden target was claimed. */
int dc_push_marker_settle(const struct dc_push_marker *m, struct dc_err *err);
void dc_push_marker_done(struct dc_push_marker *m); /* Accepts a zeroed struct. */
