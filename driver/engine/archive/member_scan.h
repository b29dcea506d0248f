// SPDX-License-Identifier: Apache-2.0
/*
 * archive/member_scan.h - lists a directory tree as the members of a virtual tar file.
 *
 * The order is depth first, with each directory sorted by name. Memory does not depend on the
 * number of files, the size of a directory or the number of hard links.
 */
#pragma once
#include "archive/member_hints.h"
#include "archive/member_list.h"
#include "archive/omitted_items.h"
#include "archive/safe_paths.h"
#include "base/volume/export_cancel.h"

/*
 * Fills and finishes the empty `list`, and polls `watch` for each file. Other temporary files
 * go to the list's spill directory. Omitted items are recorded in `left`. `hints` may be NULL.
 */
int member_scan_tree(const struct tree *root, const struct dc_member_hints *hints,
                     const struct dc_export_cancel_hook *watch, struct member_list *list,
                     struct dc_left_out *left, struct dc_err *err);

/* Returns the `path_hash` of a member with this path in the archive. */
uint64_t member_hash_path(const char *path);
