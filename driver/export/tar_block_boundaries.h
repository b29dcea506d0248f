// SPDX-License-Identifier: Apache-2.0
/*
 * export/tar_block_boundaries.h - splits a file tree's tar archive into blocks that stay the
 * same when earlier files are added, removed or resized.
 *
 * The contents of a large file get a boundary on each side. A small file gets one before its
 * header depending on a hash of its path, with a probability proportional to its size. Longer
 * stretches are split into fixed-size blocks. File contents are not read, so an insertion into
 * a large file shifts the rest of that file.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_tar_file;
struct dc_tar_member;

struct dc_tree_cut_rule {
    uint64_t block; /* Maximum block size, a multiple of DC_PACKING_PIECE. */
    uint64_t small; /* Average size of a block of small files. */
};
enum dc_tree_cut { DC_TREE_CUT_NONE, DC_TREE_CUT_BEFORE, DC_TREE_CUT_AROUND_CONTENT };

/* Returns the boundaries that a member gets. */
enum dc_tree_cut dc_tree_cut_rule_apply(const struct dc_tree_cut_rule *rule,
                                        const struct dc_tar_member *m);
/*
 * Chooses the rule for an archive that cannot be listed in advance: the finest one that gives
 * about max_blocks at most, whatever the sizes of the files, or else the coarsest.
 */
struct dc_tree_cut_rule dc_tree_cut_rule_estimate(uint64_t size, uint64_t entries,
                                                  size_t max_blocks);

/* Block boundaries in a tar archive. A zeroed struct has none. */
struct dc_tree_cuts {
    uint64_t *starts; /* The offset of each block, followed by the archive's size. */
    size_t blocks;
    /* Each block is divided into this many equal pieces of at most DC_PACKING_PIECE. */
    uint64_t block_pieces;
};

/*
 * Splits the archive into the smallest blocks that keep their number within max_blocks. *ret is
 * zeroed if blocks would have to exceed 256 MiB.
 */
int dc_tree_cuts_make(const struct dc_tar_file *tar, size_t max_blocks,
                      struct dc_tree_cuts *ret, struct dc_err *err);
/* Validates boundaries received from another process, for an archive of this size. */
bool dc_tree_cuts_are_valid(const struct dc_tree_cuts *c, uint64_t size);
void dc_tree_cuts_done(struct dc_tree_cuts *c);
/*
 * Returns a piece's offset in the archive, or the archive's size for one past the last piece.
 * Pieces are never empty.
 */
uint64_t dc_tree_cuts_start(const struct dc_tree_cuts *c, uint64_t piece);
