// SPDX-License-Identifier: Apache-2.0
/*
 * archive/moved_files.h - finds the files that a walk of a tree in use has missed, because they
 * were moved to a directory that it had already listed.
 *
 * Such a file existed before the walk, was not visited under any name, and still exists with
 * the same inode number, mtime and size. That rules out a new file that reuses the number, and
 * a temporary file that was still being written. No clock is needed.
 */
#pragma once
#include <sys/stat.h>

#include "archive/omitted_items.h"
#include "archive/safe_paths.h"
#include "archive/sorter.h"
#include "base/volume/export_cancel.h"

struct moved_files {
    struct sorter inodes;
};

void moved_files_init(struct moved_files *m);
void moved_files_done(struct moved_files *m);

/* Record a file that exists before the walk, and one that the walk has stored or reported. */
int moved_files_expect(struct moved_files *m, const struct stat *st, struct dc_err *err);
int moved_files_mark_visited(struct moved_files *m, const struct stat *st, struct dc_err *err);

/*
 * Adds the missed files to `left`, and of a missed directory only its name. Walks the tree
 * again if any expected file was not visited.
 */
int moved_files_report(struct moved_files *m, const struct tree *root,
                       const struct dc_export_cancel_hook *watch, struct dc_left_out *left,
                       struct dc_err *err);
