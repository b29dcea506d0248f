// SPDX-License-Identifier: Apache-2.0
/*
 * export/tar_block_boundaries.c - chooses shift-resistant block boundaries in a tar archive.
 * Changing these rules would make the next incremental backup store every block again.
 */
#include "export/tar_block_boundaries.h"

#include <stdlib.h>

#include "archive/virtual_tar.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "export/compression.h"

/* Blocks are at least one 512-byte tar record long, so this limit keeps pieces non-empty. */
#define BLOCK_PIECES_MAX 512u

/* Each block adds about 80 bytes to every index, which is 1 % of this size. */
#define SMALL_BLOCK (8 * DC_KIB)

#define SMALL_BLOCK_MAX (BLOCK_PIECES_MAX * DC_PACKING_PIECE / 2)

static struct dc_tree_cut_rule make_rule(uint64_t small)
{
    return (struct dc_tree_cut_rule){DC_MAX(2 * small, (uint64_t)DC_PACKING_PIECE), small};
}

enum dc_tree_cut dc_tree_cut_rule_apply(const struct dc_tree_cut_rule *rule,
                                        const struct dc_tar_member *m)
{
    const uint64_t size = m->end - m->start;

    if (size >= rule->block / 2)
        return DC_TREE_CUT_AROUND_CONTENT;
    return m->path_hash % rule->small < size ? DC_TREE_CUT_BEFORE : DC_TREE_CUT_NONE;
}

/* Besides its full blocks, a large file ends up to three: before, in and after its entry. */
struct dc_tree_cut_rule dc_tree_cut_rule_estimate(uint64_t size, uint64_t entries,
                                                  size_t max_blocks)
{
    for (uint64_t small = SMALL_BLOCK;; small *= 2) {
        const struct dc_tree_cut_rule rule = make_rule(small);
        const uint64_t large_files = DC_MIN(entries, 2 * size / rule.block);
        const uint64_t blocks =
            size / rule.block + DC_MIN(entries, size / small) + 2 * large_files;

        if (blocks <= max_blocks || small == SMALL_BLOCK_MAX)
            return rule;
    }
}

struct boundary_list {
    uint64_t *starts;
    size_t n, max;
    struct dc_tree_cut_rule rule;
    uint64_t at; /* Offset of the last boundary. */
};

/* Adds blocks up to offset `at`. Returns false if there are too many. */
static bool add_blocks_up_to(struct boundary_list *c, uint64_t at)
{
    for (; c->at < at; c->at = DC_MIN(c->at + c->rule.block, at)) {
        if (c->n == c->max)
            return false;
        c->starts[c->n++] = c->at;
    }
    return true;
}

static bool add_member_boundaries(struct boundary_list *c, const struct dc_tar_member *m)
{
    const enum dc_tree_cut cut = dc_tree_cut_rule_apply(&c->rule, m);

    if (cut == DC_TREE_CUT_AROUND_CONTENT)
        return add_blocks_up_to(c, m->content) && add_blocks_up_to(c, m->end);
    return cut == DC_TREE_CUT_NONE || add_blocks_up_to(c, m->start);
}

/* Sets *ret_fits to false if there are too many blocks. */
static int find_block_boundaries(struct boundary_list *c, const struct dc_tar_file *tar,
                                 bool *ret_fits, struct dc_err *err)
{
    const size_t count = dc_tar_file_count(tar);
    struct dc_tar_member batch[512];
    bool fits = true;

    for (size_t i = 0; fits && i < count; i++) {
        if (i % DC_LEN(batch) == 0 &&
            dc_tar_file_get_members(tar, i, DC_MIN(count - i, DC_LEN(batch)), batch, err) != 0)
            return -1;
        fits = add_member_boundaries(c, &batch[i % DC_LEN(batch)]);
    }
    *ret_fits = fits && add_blocks_up_to(c, dc_tar_file_size(tar));
    return 0;
}

int dc_tree_cuts_make(const struct dc_tar_file *tar, size_t max_blocks,
                      struct dc_tree_cuts *ret, struct dc_err *err)
{
    dc_autofree uint64_t *starts = calloc(max_blocks + 1, sizeof *starts);

    *ret = (struct dc_tree_cuts){0};
    if (!starts)
        return dc_fail(err, DC_NO_MEMORY, 0, "blocks of the files");
    for (uint64_t small = SMALL_BLOCK; small <= SMALL_BLOCK_MAX; small *= 2) {
        struct boundary_list c = {
            .starts = starts, .max = max_blocks, .rule = make_rule(small)};
        bool fits;

        if (find_block_boundaries(&c, tar, &fits, err) != 0)
            return -1;
        if (!fits)
            continue;
        starts[c.n] = dc_tar_file_size(tar);
        *ret = (struct dc_tree_cuts){dc_steal(starts), c.n, c.rule.block / DC_PACKING_PIECE};
        return 0;
    }
    return 0;
}

bool dc_tree_cuts_are_valid(const struct dc_tree_cuts *c, uint64_t size)
{
    if (c->blocks == 0 || c->block_pieces == 0 || c->block_pieces > BLOCK_PIECES_MAX ||
        c->starts[0] != 0 || c->starts[c->blocks] != size)
        return false;
    for (size_t i = 0; i < c->blocks; i++) {
        const uint64_t bytes = c->starts[i + 1] - c->starts[i];

        if (bytes < c->block_pieces || bytes > c->block_pieces * DC_PACKING_PIECE)
            return false;
    }
    return true;
}

void dc_tree_cuts_done(struct dc_tree_cuts *c)
{
    free(c->starts);
    *c = (struct dc_tree_cuts){0};
}

uint64_t dc_tree_cuts_start(const struct dc_tree_cuts *c, uint64_t piece)
{
    const uint64_t *block = &c->starts[piece / c->block_pieces];
    const uint64_t part = piece % c->block_pieces;

    return part == 0 ? block[0] : block[0] + (block[1] - block[0]) * part / c->block_pieces;
}
