// SPDX-License-Identifier: Apache-2.0
/*
 * export/tree_cuts.h - the tar file of a tree in blocks that stay the same when files before them come, go or change their size.
 *
 * A cut is made around the content of a large file, and before the header of a small one by a hash of its path, more likely
 * the larger it is. What is longer than a block between two cuts is divided from its beginning. No
 * content is read for this, so bytes that are inserted into a large file move the rest of that file.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_tar_file;

/* A zeroed one is no cut. */
struct dc_tree_cuts {
    uint64_t *starts; /* of each block, and the size of the tar file; 8 bytes a block */
    size_t blocks;
    uint64_t block_pieces; /* equal parts of each block, of DC_PACKING_PIECE at most */
};

/* Into no more than max_blocks, as small as that allows. *ret is zeroed if a block would need more than 256 MiB. */
int dc_tree_cuts_make(const struct dc_tar_file *tar, size_t max_blocks,
                      struct dc_tree_cuts *ret, struct dc_err *err);
/* Whether cuts that another process has made can be used as those from here, for a tar file of this size. */
bool dc_tree_cuts_are_sound(const struct dc_tree_cuts *c, uint64_t size);
void dc_tree_cuts_done(struct dc_tree_cuts *c);
/* In the tar file; of the piece behind the last, its size. No piece is empty. */
uint64_t dc_tree_cuts_start(const struct dc_tree_cuts *c, uint64_t piece);
