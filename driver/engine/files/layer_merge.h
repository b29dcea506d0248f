// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_merge.h - changes the tree of the lower layers by the entries of one more. Blocks.
 *
 * First all that the layer deletes or replaces is set aside, then its files are moved. Both can be done again after a kill, and
 * neither deletes a file: so counting them still tells whether somebody else has.
 *
 * As in a container, a link of a lower layer is never followed: a directory of its name replaces it.
 */
#pragma once
#include "archive/confined_tree.h"
#include "files/file_list.h"

struct tree_size {
    uint64_t files; /* all that is no directory */
    uint64_t bytes; /* of regular files, for each of their names */
};

/* Add what has this name in dir, if anything has, with all that is below it. */
int tree_size_add(int dir, const char *name, struct tree_size *sum, struct dc_err *err);

struct layer_merge {
    struct tree *to;
    bool replaces; /* else a name that `to` has already is DC_BAD_INPUT, but for directories */
    int aside;     /* the directory for what leaves `to`, where each has a number as its name */
    uint64_t number; /* the next one to try; begins as 0 */
};

/* An entry of layer_entries.deleted. They come before all other calls. */
int layer_merge_delete(struct layer_merge *m, const struct file_entry *e, struct dc_err *err);
/* A directory, or something else, is to be at path. Its parent is there. */
int layer_merge_clear_way(struct layer_merge *m, const char *path, bool for_directory,
                          struct dc_err *err);
/* Move all files and links below the directory `name` of dir, and remove that. Their ways are clear, and their directories made. */
int layer_merge_move(int dir, const char *name, struct tree *to, struct dc_err *err);
