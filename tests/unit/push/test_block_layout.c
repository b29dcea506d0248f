// SPDX-License-Identifier: Apache-2.0
/* How a disk is divided into the blocks of a backup chain. */
#include <string.h>

#include "base/num.h"
#include "chain/index.h"
#include "lib/test.h"
#include "push/incremental/block_layout.h"

#define PIECES(bytes) ((bytes) / DC_PACKING_PIECE)
#define TIB           (1024 * DC_GIB)

/* A disk without holes, like a block device, whose first `data_bytes` are not zero. */
static uint64_t data_bytes;

static int read_disk(struct dc_tree_reader *r, uint64_t off, void *to, size_t len,
                     struct dc_err *err)
{
    (void)r, (void)err;
    memset(to, off < data_bytes, len);
    return 0;
}

static bool never_stops(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

TEST(the_block_size_follows_the_amount_of_data)
{
    static const struct {
        uint64_t disk, data, block;
    } rows[] = {
        {128 * DC_GIB, 128 * DC_GIB, 512 * DC_KIB},
        {4 * TIB, 40 * DC_GIB, 512 * DC_KIB},
        {4 * TIB, 200 * DC_GIB, 2 * DC_MIB},
        {4 * TIB, 4 * TIB, 16 * DC_MIB},
    };
    const struct dc_tree_reader_ops ops = {.read = read_disk};
    struct dc_tree_reader reader = {.ops = &ops};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_exported_disk disk = {.disk = {.tree = &reader, .size = rows[i].disk}};
        const struct dc_export_cancel_hook watch = {.stopped = never_stops};
        struct dc_err err = {0};
        uint64_t size;

        data_bytes = rows[i].data;
        assert_int_equal(
            dc_block_layout_choose_size(&disk, PIECES(rows[i].disk), &watch, &size, &err), 0);
        assert_int_equal(size * DC_PACKING_PIECE, rows[i].block);
    }
}

static struct dc_block_layout make_layout(uint64_t pieces, uint64_t size)
{
    struct dc_block_layout l;
    struct dc_err err = {0};

    assert_int_equal(dc_block_layout_init(&l, &(struct dc_tree_cuts){0}, pieces, size, &err),
                     0);
    return l;
}

/* Returns the number of blocks of a disk without zeros, and how many have the ordinary size. */
static size_t count_blocks(const struct dc_block_layout *l, size_t *ret_ordinary)
{
    size_t n = 0;

    *ret_ordinary = 0;
    for (uint64_t first = 0, end; first < l->pieces; first = end) {
        end = dc_block_layout_find_end(l, n++, first, first);
        assert_in_range(end, first + 1, l->pieces);
        assert_true((end - first) * DC_PACKING_MAX <= UINT32_MAX);
        *ret_ordinary += end - first == l->size;
    }
    return n;
}

TEST(a_disk_that_outgrows_its_block_size_still_fits_the_index)
{
    static const uint64_t disks[] = {128 * DC_GIB + DC_MIB, 4 * TIB, 4 * TIB + DC_MIB,
                                     512 * TIB};

    for (size_t i = 0; i < DC_LEN(disks); i++) {
        const struct dc_block_layout l = make_layout(PIECES(disks[i]), 1);
        size_t ordinary;

        assert_in_range(count_blocks(&l, &ordinary), 1, DC_CHAIN_BLOCKS_MAX);
        assert_true(disks[i] == 512 * TIB || ordinary >= DC_CHAIN_BLOCKS_MAX / 4 * 3);
    }
}

TEST(a_disk_that_just_fits_the_index_has_equal_blocks)
{
    static const uint64_t sizes[] = {0 /* version 2 */, 32};

    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        const struct dc_block_layout l = make_layout(PIECES(4 * TIB), sizes[i]);
        size_t ordinary;

        assert_int_equal(count_blocks(&l, &ordinary), DC_CHAIN_BLOCKS_MAX);
        assert_int_equal(ordinary, DC_CHAIN_BLOCKS_MAX);
    }
}

TEST(only_whole_blocks_of_zeros_are_merged)
{
    const struct dc_block_layout l = make_layout(5001, 4), version_2 = make_layout(5001, 0);

    assert_int_equal(dc_block_layout_limit_zeros(&l, 8), 2048);
    assert_int_equal(dc_block_layout_limit_zeros(&l, 4096), 5001);
    assert_int_equal(dc_block_layout_limit_zeros(&version_2, 8), 8);
    assert_int_equal(dc_block_layout_find_end(&l, 2, 8, 11), 12);
    assert_int_equal(dc_block_layout_find_end(&l, 2, 8, 23), 20);
    assert_int_equal(dc_block_layout_find_end(&l, 2, 4096, 5001), 5001);
}

TEST(a_disk_above_512_tib_is_refused)
{
    struct dc_block_layout l;
    struct dc_err err = {0};

    assert_int_equal(
        dc_block_layout_init(&l, &(struct dc_tree_cuts){0}, PIECES(512 * TIB) + 1, 1, &err),
        -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
}
