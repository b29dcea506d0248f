// SPDX-License-Identifier: Apache-2.0
/* chain/block_set.c - the blocks of an earlier index, sorted by their checksum. */
#include "chain/block_set.h"

#include <stdlib.h>
#include <string.h>

static int compare_blocks(const void *left, const void *right)
{
    const struct dc_chain_block *a = left, *b = right;
    const int order = memcmp(a->sha256, b->sha256, sizeof a->sha256);

    if (order != 0)
        return order;
    if (a->object != b->object)
        return a->object < b->object ? -1 : 1;
    return (a->off > b->off) - (a->off < b->off);
}

void dc_block_set_take(struct dc_chain_index *from, struct dc_block_set *ret)
{
    *ret = (struct dc_block_set){from->blocks, from->n_blocks};
    from->blocks = NULL;
    from->n_blocks = from->capacity = 0;
    if (ret->n > 0)
        qsort(ret->blocks, ret->n, sizeof *ret->blocks, compare_blocks);
}

void dc_block_set_done(struct dc_block_set *s)
{
    free(s->blocks);
    *s = (struct dc_block_set){0};
}

/* Returns the first block with from's checksum that does not sort before `from`, or NULL. */
static const struct dc_chain_block *find_from(const struct dc_block_set *s,
                                              const struct dc_chain_block *from)
{
    size_t first = 0;

    for (size_t end = s->n; first < end;) {
        const size_t middle = first + (end - first) / 2;

        if (compare_blocks(&s->blocks[middle], from) < 0)
            first = middle + 1;
        else
            end = middle;
    }
    if (first == s->n || memcmp(s->blocks[first].sha256, from->sha256, DC_SHA256_BYTES) != 0)
        return NULL;
    return &s->blocks[first];
}

const struct dc_chain_block *dc_block_set_find(const struct dc_block_set *s,
                                               const uint8_t sha256[DC_SHA256_BYTES],
                                               const struct dc_chain_block *before)
{
    struct dc_chain_block any = {0};

    memcpy(any.sha256, sha256, sizeof any.sha256);
    struct dc_chain_block next = any;
    if (before) {
        next.object = before->object;
        next.off = before->off + before->len;
    }
    const struct dc_chain_block *found = find_from(s, &next);
    return found ? found : find_from(s, &any);
}
