// SPDX-License-Identifier: Apache-2.0
/*
 * push/standalone.h - what a push does in place of a VolumeExport, which reserves a new folder
 * for each backup: it protects the backups that exist, and marks its own.
 */
#pragma once

#include "push/folder.h"

/* In the marker: "files" or "disk". */
#define DC_MARK_CONTENT "\ncontent "

/* The length of "disk" in "disk.zst"; 0: no chain stores blocks under this name. */
int dc_blocks_volume_len(const char *name);

/*
 * Before the object or chain that the url of f's store references is written. DC_EXISTS: a
 * backup needs what would be replaced. *ret_replaces: the volume has an index in f.
 */
int dc_standalone_check_target(const struct dc_store_folder *f, bool *ret_replaces,
                               struct dc_err *err);

/*
 * Writes the chain's marker, unless a VolumeExport owns the folder. blocks: the object that the
 * push stores. since: its base, or NULL.
 */
int dc_standalone_write_marker(const struct dc_store_folder *f, const char *blocks,
                               const char *since, bool is_tree, struct dc_err *err);
