// SPDX-License-Identifier: Apache-2.0
/* test_block_map.c - changed ranges are rounded outward, and inconsistent ones are refused. */
#include "lib/test.h"

#include "base/num.h"
#include "decant/cleanup.h"
#include "shared/snapshot_metadata/block_map.h"

#define UNIT ((int64_t)DC_BLOCK_MAP_MIN_UNIT)
#define TIB  (INT64_C(1) << 40)

TEST(ranges_are_rounded_outward)
{
    DC_AUTO(dc_block_map_done) struct dc_block_map map = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_block_map_set_capacity(&map, 8 * UNIT + 1, &err), 0);
    assert_int_equal(dc_block_map_add_range(&map, UNIT - 1, 2, &err), 0);
    assert_int_equal(dc_block_map_set_capacity(&map, 8 * UNIT + 1, &err), 0);
    assert_int_equal(dc_block_map_add_range(&map, UNIT + 1, 1, &err), 0);
    assert_int_equal(dc_block_map_add_range(&map, 4 * UNIT, UNIT, &err), 0);
    assert_int_equal(dc_block_map_add_range(&map, 8 * UNIT, 1, &err), 0);
    assert_int_equal(map.n_bytes, 2);
    assert_memory_equal(map.bits, "\x13\x01", 2);
    assert_true(dc_block_map_is_changed(&map, 8 * UNIT));
    assert_false(dc_block_map_is_changed(&map, 5 * UNIT));
}

TEST(the_unit_grows_to_bound_the_bitmap)
{
    static const struct {
        int64_t capacity, unit;
        size_t n_bytes;
    } rows[] = {{1, UNIT, 1},
                {8 * UNIT, UNIT, 1},
                {TIB, UNIT, DC_BLOCK_MAP_MAX_BYTES},
                {TIB + 1, 2 * UNIT, DC_BLOCK_MAP_MAX_BYTES / 2 + 1},
                {INT64_MAX, 4 * TIB, DC_BLOCK_MAP_MAX_BYTES}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_block_map_done) struct dc_block_map map = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_block_map_set_capacity(&map, rows[i].capacity, &err), 0);
        assert_int_equal(map.unit_bytes, rows[i].unit);
        assert_int_equal(map.n_bytes, rows[i].n_bytes);
        assert_int_equal(dc_block_map_add_range(&map, 0, rows[i].capacity, &err), 0);
    }
}

TEST(inconsistent_answers_are_refused)
{
    /* The volume has 100 bytes, and the previous range ends at 20. */
    static const int64_t ranges[][2] = {{19, 5},  {0, 5},  {-1, 30}, {30, 0},
                                        {30, -1}, {99, 2}, {100, 1}, {INT64_MAX, INT64_MAX}};
    DC_AUTO(dc_block_map_done) struct dc_block_map map = {0};

    assert_int_equal(dc_block_map_set_capacity(&map, 0, &(struct dc_err){0}), -1);
    assert_int_equal(dc_block_map_set_capacity(&map, -1, &(struct dc_err){0}), -1);
    assert_int_equal(dc_block_map_set_capacity(&map, 100, &(struct dc_err){0}), 0);
    assert_int_equal(dc_block_map_set_capacity(&map, 101, &(struct dc_err){0}), -1);
    assert_int_equal(dc_block_map_add_range(&map, 10, 10, &(struct dc_err){0}), 0);
    for (size_t i = 0; i < DC_LEN(ranges); i++)
        assert_int_equal(
            dc_block_map_add_range(&map, ranges[i][0], ranges[i][1], &(struct dc_err){0}), -1);
}
