// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/block_layout.c - divides a disk's pieces into the blocks of a backup chain.
 */
#include "push/incremental/block_layout.h"

#include <stdlib.h>

#include "base/num.h"
#include "chain/index.h"
#include "decant/cleanup.h"

/* 2 GiB, since a block's compressed length has 32 bits. */
#define SIZE_MAX_PIECES UINT64_C(4096)
/* 1 GiB. A write into a hole stores the zeros around it again, which take 80 KiB with zstd. */
#define ZEROS_PIECES UINT64_C(2048)
#define SAMPLES      1024u

/* Returns the smallest block size that divides `pieces` into at most `blocks`. */
static uint64_t fit_size(uint64_t pieces, uint64_t blocks)
{
    uint64_t size = 1;

    while (size * blocks < pieces)
        size *= 2;
    return size;
}

/*
 * Estimates how many pieces contain data. A block device does not report its holes, so this
 * reads one piece from each of SAMPLES stretches. Its position varies, because file systems
 * place their metadata at regular intervals, but not between runs, so that an upload can
 * resume.
 */
static int estimate_data_pieces(const struct dc_exported_disk *disk, uint64_t pieces,
                                const struct dc_export_cancel_hook *watch, uint64_t *ret,
                                struct dc_err *err)
{
    const uint64_t stretch = pieces / SAMPLES, golden_ratio = UINT64_C(0x9e3779b97f4a7c15);
    dc_autofree char *data = malloc(DC_PACKING_PIECE);

    if (!data)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    *ret = 0;
    for (uint64_t i = 0; i < SAMPLES; i++) {
        const uint64_t piece = i * stretch + (i * golden_ratio >> 32) % stretch;
        size_t len;

        if (dc_export_check_cancelled(watch, err) != 0 ||
            dc_exported_read_unpacked(disk, piece, data, &len, err) != 0)
            return -1;
        if (!dc_all_zero(data, len))
            *ret += stretch;
    }
    return 0;
}

int dc_block_layout_choose_size(const struct dc_exported_disk *disk, uint64_t pieces,
                                const struct dc_export_cancel_hook *watch, uint64_t *ret,
                                struct dc_err *err)
{
    const uint64_t if_full = fit_size(pieces, DC_CHAIN_BLOCKS_MAX);
    uint64_t data = 0;

    if (if_full > 1 && disk->cuts.blocks == 0 &&
        estimate_data_pieces(disk, pieces, watch, &data, err) != 0)
        return -1;
    /* Leave half of the index for holes, and for the data to grow. */
    *ret = DC_MIN(if_full, fit_size(data, DC_CHAIN_BLOCKS_MAX / 2));
    return 0;
}

int dc_block_layout_init(struct dc_block_layout *l, const struct dc_tree_cuts *cuts,
                         uint64_t pieces, uint64_t size, struct dc_err *err)
{
    const uint64_t if_full = fit_size(pieces, DC_CHAIN_BLOCKS_MAX);

    if (if_full > SIZE_MAX_PIECES)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "incremental backups support disks of up to 512 TiB");
    *l = (struct dc_block_layout){.pieces = pieces};
    if (cuts->blocks > 0 || size == 0) {
        l->size = l->overflow_size = cuts->blocks > 0 ? cuts->block_pieces : if_full;
        return 0;
    }
    l->size = fit_size(DC_MIN(size, SIZE_MAX_PIECES), 1);
    /* Overflow blocks for the whole disk take a quarter of the index. */
    l->overflow_size = DC_MAX(l->size, DC_MIN(4 * if_full, SIZE_MAX_PIECES));
    l->zeros_size = DC_MAX(l->overflow_size, ZEROS_PIECES);
    return 0;
}

static uint64_t find_boundary_after(const struct dc_block_layout *l, uint64_t piece,
                                    uint64_t size)
{
    return DC_MIN((piece / size + 1) * size, l->pieces);
}

uint64_t dc_block_layout_limit_zeros(const struct dc_block_layout *l, uint64_t first)
{
    return l->zeros_size > 0 ? find_boundary_after(l, first, l->zeros_size) : first;
}

/* Returns the number of blocks from `piece` on, if all have the overflow size. */
static uint64_t count_fewest_blocks(const struct dc_block_layout *l, uint64_t piece)
{
    if (piece == l->pieces)
        return 0;
    return (l->pieces - 1) / l->overflow_size - piece / l->overflow_size + 1;
}

uint64_t dc_block_layout_find_end(const struct dc_block_layout *l, size_t number,
                                  uint64_t first, uint64_t zeros_end)
{
    uint64_t end = find_boundary_after(l, first, l->size);

    if (number + 1 + count_fewest_blocks(l, end) > DC_CHAIN_BLOCKS_MAX)
        end = find_boundary_after(l, first, l->overflow_size);
    return DC_MAX(end, zeros_end == l->pieces ? zeros_end : zeros_end / l->size * l->size);
}
