// SPDX-License-Identifier: Apache-2.0
/*
 * push/standalone.h - safeguards for a push without a VolumeExport, which would reserve a new
 * directory. The push itself must protect existing backups and mark its own.
 */
#pragma once

#include "chain/names.h"
#include "push/store_directory.h"

/* Marker key whose value is "files" or "disk". */
#define DC_MARKER_CONTENT "\ncontent "

/* Marker key whose value identifies the disk or directory that was pushed. */
#define DC_MARKER_SOURCE    "\nsource "
#define DC_PUSH_SOURCE_SIZE 256

/*
 * Builds the value for DC_MARKER_SOURCE from `id` or, if that is NULL, from this host's name
 * and the path. It starts with a hash, because the rest may be truncated.
 */
int dc_standalone_identify_source(const char *path, const char *id,
                                  char ret[DC_PUSH_SOURCE_SIZE], struct dc_err *err);

/*
 * Returns the real name of the base backup `since`, which may be a symbolic link that moves
 * later. Returns NULL and sets `why_not` if an index cannot reference the link's target.
 */
const char *dc_standalone_resolve_base(const struct dc_store_directory *f, const char *since,
                                       char buffer[DC_CHAIN_NAME + 1], struct dc_err *why_not);

/*
 * Returns the length of the volume name, such as "disk" in "disk.zst", or 0 if name is not that
 * of a chain's data object.
 */
int dc_volume_name_length(const char *name);

/*
 * Checks that the object or chain at the store's URL may be written. Fails with DC_EXISTS if it
 * is on hold or a backup depends on it. *ret_replaces is whether the volume already has an
 * index in f.
 */
int dc_standalone_check_target(const struct dc_store_directory *f, bool *ret_replaces,
                               struct dc_err *err);

/*
 * Writes the chain's marker, unless a VolumeExport owns the directory. `blocks` is the name of
 * the data object, and `since` is the base backup or NULL.
 */
int dc_standalone_write_marker(const struct dc_store_directory *f, const char *blocks,
                               const char *since, const char *source, bool is_tree,
                               struct dc_err *err);
