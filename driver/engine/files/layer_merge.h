// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_merge.h - applies an unpacked layer to the tree of the lower layers. All calls
 * block.
 *
 * Everything that the layer deletes or replaces is first moved aside, and then its files are
 * moved in. Both steps can be repeated after a crash. Neither deletes a file, so counting the
 * files still detects outside deletions.
 *
 * As in a container, a symlink in a lower layer is never followed. A directory with the same
 * name replaces it.
 */
#pragma once
#include "archive/safe_paths.h"
#include "files/file_list.h"

struct tree_size {
    uint64_t files; /* Entries other than directories. */
    uint64_t bytes; /* Size of regular files, counted once per hard link. */
};

/* Recursively adds the entry `name` in `dir` to `*sum`. A missing entry is ignored. */
int tree_size_add(int dir, const char *name, struct tree_size *sum, struct dc_err *err);

struct layer_merge {
    struct tree *to;
    /*
     * Allow replacing entries. Otherwise only directories may exist already, and conflicts give
     * DC_BAD_INPUT.
     */
    bool replaces;
    int aside;       /* Directory that receives removed entries, under numeric names. */
    uint64_t number; /* Next name to try in `aside`. Initialize to 0. */
};

/* Applies an entry of `layer_entries.deleted`. All deletions must precede the other calls. */
int layer_merge_delete(struct layer_merge *m, const struct file_entry *e, struct dc_err *err);
/*
 * Moves aside anything that conflicts with a new entry at `path`. The parent directory must
 * exist.
 */
int layer_merge_remove_conflict(struct layer_merge *m, const char *path, bool for_directory,
                                struct dc_err *err);
/*
 * Moves all files and links from the directory `name` in `dir` to the tree, then removes that
 * directory. Conflicts must be cleared and the destination directories created first.
 */
int layer_merge_move(int dir, const char *name, struct tree *to, struct dc_err *err);
/* Removes the directories that are empty and that the patterns of `list` do not select. */
int layer_merge_prune(const struct tree *t, const struct file_list *list, struct dc_err *err);
