// SPDX-License-Identifier: Apache-2.0
/* push/incremental/known_blocks.c - lists the known blocks, and selects those to read again. */
#include "push/incremental/known_blocks.h"

#include <stdlib.h>

#include "export/compression.h"
#include "push/incremental/capture.h"

int dc_known_blocks_init(struct dc_known_blocks *k, const struct dc_block_set *base,
                         uint64_t pieces, uint32_t turn, struct dc_err *err)
{
    *k = (struct dc_known_blocks){.blocks = calloc(base->n, sizeof *k->blocks),
                                  .base = base,
                                  .turn = turn,
                                  .pieces = pieces};
    if (!k->blocks)
        return dc_fail(err, DC_NO_MEMORY, 0, "blocks of a chain");
    if (dc_bit_set_init(&k->needed, pieces, err) != 0 ||
        dc_bit_set_init(&k->zeros, pieces, err) != 0)
        return -1;
    return dc_bit_set_init(&k->reread_zeros, pieces, err);
}

void dc_known_blocks_done(struct dc_known_blocks *k)
{
    free(k->blocks);
    dc_bit_set_done(&k->needed);
    dc_bit_set_done(&k->zeros);
    dc_bit_set_done(&k->reread_zeros);
    *k = (struct dc_known_blocks){0};
}

/* An unchanged block keeps its checksum, even if it moves in the volume. */
static bool has_turn(const struct dc_known_blocks *k, const struct dc_chain_block *b)
{
    return (b->sha256[0] * 256u + b->sha256[1]) % DC_CAPTURE_TURNS == k->turn;
}

void dc_known_blocks_add(struct dc_known_blocks *k, struct dc_known_block b)
{
    b.is_reread = has_turn(k, &k->base->blocks[b.base]);
    k->blocks[k->n++] = b;
    if (b.is_reread)
        return;
    dc_bit_set_add(&k->needed, k->needed_end, b.first);
    k->needed_end = b.end;
    k->skipped_bytes += b.bytes;
}

void dc_known_blocks_add_zeros(struct dc_known_blocks *k, uint64_t piece)
{
    const bool is_reread = piece % DC_CAPTURE_TURNS == k->turn;

    dc_bit_set_add(is_reread ? &k->reread_zeros : &k->zeros, piece, piece + 1);
    k->skipped_bytes += is_reread ? 0 : DC_PACKING_PIECE;
}

void dc_known_blocks_finish(struct dc_known_blocks *k)
{
    dc_bit_set_add(&k->needed, k->needed_end, k->pieces);
}

void dc_known_blocks_truncate(struct dc_known_blocks *k, size_t n)
{
    for (; k->n > n; k->n--)
        k->skipped_bytes -= k->blocks[k->n - 1].is_reread ? 0 : k->blocks[k->n - 1].bytes;
}

int dc_known_blocks_fail_mismatch(struct dc_known_blocks *k, struct dc_err *err)
{
    k->has_mismatch = true;
    return dc_fail(err, DC_CHANGED, 0,
                   "data that seemed unchanged differs from the base backup");
}
