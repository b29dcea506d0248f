// SPDX-License-Identifier: Apache-2.0
/*
 * files/name_tree.h - simulates merging layers in memory, tracking only names and sizes.
 * Follows the rules of layer_merge.h.
 */
#pragma once
#include "files/file_list.h"

/* Initialize to zero. */
struct name_tree {
    /* tsearch() roots of the merged lower layers and of the current layer. */
    void *lower, *layer;
    uint64_t files, bytes; /* Totals for both trees, counted as in `tree_size`. */
    uint64_t names;        /* Number of files and directories. */
    uint64_t stored;       /* Upper bound on the bytes stored, counting hard links once. */
    size_t memory;
};

/*
 * Adds an entry to the current layer. `link` is a hard link's target, or NULL. Fails with
 * DC_BAD_INPUT on a name conflict or a missing target, and with DC_EXHAUSTED if the names
 * exceed 16 MiB or a file is too large to count.
 */
int name_tree_add(struct name_tree *t, const struct file_entry *e, const char *link,
                  struct dc_err *err);
/* Applies an entry of `layer_entries.deleted`. Call before name_tree_merge(). */
void name_tree_delete(struct name_tree *t, const struct file_entry *e);
/*
 * Merges the current layer into the lower ones. Conflicts are errors unless `replaces` is set.
 */
int name_tree_merge(struct name_tree *t, bool replaces, struct dc_err *err);
void name_tree_done(struct name_tree *t);
