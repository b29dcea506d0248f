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
    const struct dc_block_set *s = set;

    return compare_blocks(s, &s->blocks[*(const uint32_t *)a],
                          &s->blocks[*(const uint32_t *)b]);
}

int dc_block_set_take(struct dc_chain_index *from, struct dc_block_set *ret, struct dc_err *err)
{
    uint32_t *sorted = calloc(from->n_blocks + 1, sizeof *sorted);

    if (!sorted)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    *ret = (struct dc_block_set){from->blocks, sorted, from->n_blocks, from->has_content_key};
    from->blocks = NULL;
    from->n_blocks = from->capacity = 0;
    for (uint32_t i = 0; i < ret->n; i++)
        sorted[i] = i;
    qsort_r(sorted, ret->n, sizeof *sorted, compare_for_sorting, ret);
    return 0;
}

bool dc_block_set_has_at(const struct dc_block_set *s, size_t i,
                         const struct dc_chain_block *other)
{
    return compare_checksums(s, &s->blocks[i], other) == 0;
}

void dc_block_set_done(struct dc_block_set *s)
{
    free(s->blocks);
    free(s->sorted);
    *s = (struct dc_block_set){0};
}

/* Returns the first block with from's checksum that does not sort before `from`, or NULL. */
static const struct dc_chain_block *find_first_block_from(const struct dc_block_set *s,
                                                          const struct dc_chain_block *from)
{
    size_t first = 0;

    for (size_t end = s->n; first < end;) {
        const size_t middle = first + (end - first) / 2;

        if (compare_blocks(s, &s->blocks[s->sorted[middle]], from) < 0)
            first = middle + 1;
        else
            end = middle;
    }
    if (first == s->n || !dc_block_set_has_at(s, s->sorted[first], from))
        return NULL;
    return &s->blocks[s->sorted[first]];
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
