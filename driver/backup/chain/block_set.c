// SPDX-License-Identifier: Apache-2.0
/* chain/block_set.c - the blocks of an earlier index, sorted by their checksum. */
#include "chain/block_set.h"

#include <stdlib.h>
#include <string.h>

static int compare_checksums(const struct dc_block_set *s, const struct dc_chain_block *a,
                             const struct dc_chain_block *b)
{
    return s->is_by_content ? memcmp(a->content, b->content, sizeof a->content)
                            : memcmp(a->sha256, b->sha256, sizeof a->sha256);
}

static int compare_blocks(const struct dc_block_set *s, const struct dc_chain_block *a,
                          const struct dc_chain_block *b)
{
    const int order = compare_checksums(s, a, b);

    if (order != 0)
        return order;
    if (a->object != b->object)
        return a->object < b->object ? -1 : 1;
    return (a->off > b->off) - (a->off < b->off);
}

static int compare_for_sorting(const void *a, const void *b, void *set)
{
    return compare_blocks(set, a, b);
}

void dc_block_set_take(struct dc_chain_index *from, struct dc_block_set *ret)
{
    *ret = (struct dc_block_set){from->blocks, from->n_blocks, from->has_content_key};
    from->blocks = NULL;
    from->n_blocks = from->capacity = 0;
    if (ret->n > 0)
        qsort_r(ret->blocks, ret->n, sizeof *ret->blocks, compare_for_sorting, ret);
}

void dc_block_set_done(struct dc_block_set *s)
{
    free(s->blocks);
    *s = (struct dc_block_set){0};
}

/* Returns the first block with from's checksum that does not sort before `from`, or NULL. */
static const struct dc_chain_block *find_first_block_from(const struct dc_block_set *s,
                                                          const struct dc_chain_block *from)
{
    size_t first = 0;

    for (size_t end = s->n; first < end;) {
        const size_t middle = first + (end - first) / 2;

        if (compare_blocks(s, &s->blocks[middle], from) < 0)
            first = middle + 1;
        else
            end = middle;
    }
    if (first == s->n || compare_checksums(s, &s->blocks[first], from) != 0)
        return NULL;
    return &s->blocks[first];
}

const struct dc_chain_block *dc_block_set_find(const struct dc_block_set *s,
                                               const struct dc_chain_block *wanted,
                                               const struct dc_chain_block *before)
{
    struct dc_chain_block any = *wanted;

    any.object = 0;
    any.off = 0;
    struct dc_chain_block next = any;
    if (before) {
        next.object = before->object;
        next.off = before->off + before->len;
    }
    const struct dc_chain_block *found = find_first_block_from(s, &next);
    return found ? found : find_first_block_from(s, &any);
}
