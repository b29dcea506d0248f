// SPDX-License-Identifier: Apache-2.0
/* files/name_tree.h - the names and sizes that layers would leave in a target, in memory. The rules are those of layer_merge.h. */
#pragma once
#include "files/file_list.h"

/* Begins as zero. */
struct name_tree {
    void *lower,
        *layer; /* of tsearch(3): the top of what is merged, and of the layer at hand */
    uint64_t files, bytes; /* of both, as in struct tree_size */
    uint64_t names;        /* files and directories */
    uint64_t stored;       /* bytes that they take at most: hard links take none */
    size_t memory;
};

/*
 * To the layer at hand. link: the target of a hard link; NULL: it is none. DC_BAD_INPUT: names conflict, or the target is missing.
 * DC_EXHAUSTED: the names take more than 16 MiB, or a file is too large to be summed up.
 */
int name_tree_add(struct name_tree *t, const struct file_entry *e, const char *link,
                  struct dc_err *err);
/* An entry of layer_entries.deleted. They come before the merge. */
void name_tree_delete(struct name_tree *t, const struct file_entry *e);
/* The layer at hand joins those below. replaces: as in struct layer_merge. */
int name_tree_merge(struct name_tree *t, bool replaces, struct dc_err *err);
void name_tree_done(struct name_tree *t);
