// SPDX-License-Identifier: Apache-2.0
/* push/incremental/unchanged_units.c - maps a bitmap of changes to the blocks of the base. */
#include "push/incremental/unchanged_units.h"

#include "decant/cleanup.h"

static bool has_changed(const struct dc_changed_units *c, uint64_t piece)
{
    const uint64_t unit = piece / (c->unit_bytes / DC_PACKING_PIECE);

    return c->bitmap[unit / 8] >> unit % 8 & 1;
}

static int is_zeros(const struct dc_unchanged_units *u, const struct dc_known_block *b,
                    bool *ret, struct dc_err *err)
{
    DC_AUTO(dc_block_checksum_done) struct dc_block_checksum checksum = {.method = u->method};
    struct dc_chain_block zeros = {0};

    *ret = false;
    /* Another version of the library may have compressed the zeros less well. */
    if (u->base->blocks[b->base].len > 4 * (b->end - b->first) * u->zeros->len)
        return 0;
    for (uint64_t piece = b->first; piece < b->end; piece++)
        if (dc_block_checksum_add(&checksum, u->zeros, false, piece + 1 == b->end, &zeros,
                                  err) != 0)
            return -1;
    *ret = dc_block_set_has_at(u->base, b->base, &zeros);
    return 0;
}

/* Zeros are known piece by piece, since one write must not make a merged GiB unknown. */
static int add_block(const struct dc_unchanged_units *u, struct dc_known_block b,
                     struct dc_known_blocks *known, struct dc_err *err)
{
    bool has_only_zeros, has_change = false;

    if (is_zeros(u, &b, &has_only_zeros, err) != 0)
        return -1;
    for (uint64_t piece = b.first; piece < b.end; piece++) {
        if (has_changed(u->changes, piece))
            has_change = true;
        else if (has_only_zeros)
            dc_known_blocks_add_zeros(known, piece);
    }
    if (!has_only_zeros && !has_change && b.first > 0)
        dc_known_blocks_add(known, b);
    return 0;
}

int dc_unchanged_units_find(const struct dc_unchanged_units *u, struct dc_known_blocks *known,
                            struct dc_err *err)
{
    dc_autofree uint64_t *lengths = NULL;
    uint64_t at = 0;

    if (dc_base_table_load_blocks(u->table, u->base->n, &lengths, err) != 0)
        return -1;
    for (uint32_t i = 0; i < u->base->n; at += lengths[i++]) {
        const struct dc_known_block b = {.first = at / DC_PACKING_PIECE,
                                         .end = dc_align_up(at + lengths[i], DC_PACKING_PIECE) /
                                                DC_PACKING_PIECE,
                                         .bytes = (uint32_t)lengths[i],
                                         .base = i};

        if (at % DC_PACKING_PIECE != 0 || lengths[i] == 0 || lengths[i] > UINT32_MAX)
            return dc_fail(err, DC_CORRUPT, 0, "the table has blocks that no disk has");
        if (add_block(u, b, known, err) != 0)
            return -1;
    }
    return 0;
}
