// SPDX-License-Identifier: Apache-2.0
/* When a push may trust timestamps or changed block tracking. */
#include "base/num.h"
#include "export/compression.h"
#include "lib/test.h"
#include "push/incremental/capture.h"

#define PIECE DC_PACKING_PIECE

static void check_reason(const char *got, const char *wanted)
{
    assert_string_equal(got ? got : "none", wanted);
}

#define EXPECT_FILES(reason, ...)                                                     \
    do {                                                                              \
        struct dc_capture now = {.time = 2000, .source = 1, .reader = 3}, base = now; \
        __VA_ARGS__;                                                                  \
        check_reason(dc_capture_judge_files(&now, &base), reason);                    \
    } while (0)

TEST(files_need_the_same_source_and_reader_and_an_earlier_base)
{
    EXPECT_FILES("none", base.time = 1);
    EXPECT_FILES("none", base.snapshot = 9);
    EXPECT_FILES("the volume's origin is unknown", now.source = base.source = 0);
    EXPECT_FILES("the base backup was live, or does not record its source", base.source = 0);
    EXPECT_FILES("the base backup has another source, as after a restore or a move",
                 base.source = 2);
    EXPECT_FILES("the base backup does not record when it was captured", base.time = 0);
    EXPECT_FILES("the base backup was captured later than this one", base.time++);
    EXPECT_FILES(
        "the base backup was read with other permissions or another version of libarchive",
        base.reader++);
}

#define EXPECT_DISK(reason, ...)                                                        \
    do {                                                                                \
        const struct dc_capture now = {.source = 1, .snapshot = 8};                     \
        struct dc_table_head base = {.record.size = 16 * PIECE,                         \
                                     .capture = {.source = 1, .snapshot = 7}};          \
        struct dc_changed_units c = {                                                   \
            .base_snapshot = 7, .capacity = 16 * PIECE, .unit_bytes = PIECE, .len = 2}; \
        uint64_t device = 16 * PIECE;                                                   \
        __VA_ARGS__;                                                                    \
        check_reason(dc_capture_judge_disk(&now, &base, &c, device), reason);           \
    } while (0)
#define MISMATCH "the changed blocks do not match the device's size"

TEST(a_disk_needs_the_bases_snapshot_and_a_bitmap_that_covers_it)
{
    EXPECT_DISK("none", c.len = 2);
    EXPECT_DISK("none", c.unit_bytes = 2 * PIECE, c.len = 1);
    EXPECT_DISK("the base backup has another source, as after a restore or a move",
                base.capture.source = 2);
    EXPECT_DISK("the changed blocks refer to another snapshot than the base backup's",
                c.base_snapshot = 8);
    EXPECT_DISK("the volume's size has changed", base.record.size -= 512);
    EXPECT_DISK(MISMATCH, c.capacity -= 512);
    EXPECT_DISK(MISMATCH, c.len = 1);
    EXPECT_DISK(MISMATCH, device = base.record.size = c.capacity = 16 * PIECE + 1);
    EXPECT_DISK(MISMATCH, c.unit_bytes = 0);
    EXPECT_DISK(MISMATCH, c.unit_bytes = PIECE + 512);
}

static bool is_settled(int64_t age_s, uint64_t fingerprint)
{
    return dc_capture_is_settled(
        &(struct dc_capture){.time = 10000},
        &(struct dc_table_entry){.ctime_s = 10000 - age_s, .fingerprint = fingerprint});
}

TEST(a_ctime_counts_after_a_quarter_of_an_hour)
{
    assert_true(is_settled(901, 1));
    assert_false(is_settled(900, 1));
    assert_false(is_settled(-5000, 1));
    assert_false(is_settled(5000, 0));
}

TEST(the_turn_advances_with_each_backup_or_else_each_day)
{
    const struct dc_capture now = {.time = INT64_C(64) * 86400 + 5};

    assert_int_equal(dc_capture_choose_turn(&now, &(struct dc_capture){.turn = 7}, false), 8);
    assert_int_equal(dc_capture_choose_turn(&now, &(struct dc_capture){.turn = 29}, false), 0);
    assert_int_equal(dc_capture_choose_turn(&now, &(struct dc_capture){.turn = 7}, true), 4);
}

TEST(only_an_empty_id_is_unknown)
{
    assert_int_equal(dc_capture_hash_id(""), 0);
    assert_int_equal(dc_capture_hash_id("abc"), UINT64_C(0xba7816bf8f01cfea)); /* FIPS 180-2 */
    assert_int_not_equal(dc_capture_hash_id("pv-1"), dc_capture_hash_id("pv-2"));
}
