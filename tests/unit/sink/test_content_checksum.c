// SPDX-License-Identifier: Apache-2.0
/* unit/sink/test_content_checksum.c - the checksum of a volume, in any order and any pieces. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/image.h"
#include "lib/test.h"
#include "sink/content_checksum.h"

enum { BLOCK = 512, BLOCKS = 512, LEN = BLOCK * BLOCKS };

static struct dc_sum whole(const char *image, size_t len, uint32_t block)
{
    struct dc_sum sum = {0};

    dc_sum_add(&sum, 0, image, len, block);
    return sum;
}

TEST(checksum_is_independent_of_order_and_pieces)
{
    char *image = t_image_new(LEN, true);
    struct dc_sum want = whole(image, LEN, BLOCK), got = {0}, half = {0};

    for (size_t at = LEN; at > 0;) { /* backwards, in pieces of 1, 2, 3, ... blocks */
        size_t n = DC_MIN((LEN - at) / BLOCK % 7 + 1, at / BLOCK) * BLOCK;

        at -= n;
        dc_sum_add(at % 1024 ? &got : &half, at, image + at, n, BLOCK);
    }
    assert_false(dc_sum_same(&got, &want));
    dc_sum_merge(&got, &half);
    assert_true(dc_sum_same(&got, &want));
    free(image);
}

TEST(zeros_do_not_change_the_checksum)
{
    char *image = calloc(1, LEN);
    struct dc_sum none = {0}, sum = whole(image, LEN, BLOCK);

    assert_true(dc_sum_same(&sum, &none));
    image[5 * BLOCK] = 1;
    struct dc_sum all = whole(image, LEN, BLOCK), one = {0};
    dc_sum_add(&one, 5 * BLOCK, image + 5 * BLOCK, BLOCK, BLOCK);
    assert_true(dc_sum_same(&all, &one));
    assert_false(dc_sum_same(&all, &none));
    free(image);
}

TEST(short_last_block_is_padded_with_zeros)
{
    static const size_t ends[] = {1, 7, 240, 241, 511, 513};
    static const uint32_t blocks[] = {512, 4096, 65536}; /* longer than one piece of zeros */
    char *image = calloc(1, 2 * 65536);

    for (size_t i = 0; i < DC_LEN(ends); i++) {
        for (size_t j = 0; j < DC_LEN(blocks); j++) {
            memset(image, 0, 2 * 65536);
            memset(image, 'x', ends[i]);
            struct dc_sum cut = whole(image, ends[i], blocks[j]);
            struct dc_sum full = whole(image, 2 * (size_t)blocks[j], blocks[j]);
            assert_true(dc_sum_same(&cut, &full));
        }
    }
    free(image);
}

TEST(changed_swapped_or_missing_blocks_are_detected)
{
    char *image = t_image_new(LEN, false), swapped[BLOCK];
    struct dc_sum want = whole(image, LEN, BLOCK), got;

    image[LEN - 1] ^= 1; /* a bit */
    got = whole(image, LEN, BLOCK);
    assert_false(dc_sum_same(&got, &want));
    image[LEN - 1] ^= 1;
    memcpy(swapped, image, BLOCK); /* two blocks in each other's place */
    memcpy(image, image + BLOCK, BLOCK);
    memcpy(image + BLOCK, swapped, BLOCK);
    got = whole(image, LEN, BLOCK);
    assert_false(dc_sum_same(&got, &want));
    memcpy(image + BLOCK, image, BLOCK);
    memcpy(image, swapped, BLOCK);
    memset(image + 9 * BLOCK, 0, BLOCK); /* a block that was not written */
    got = whole(image, LEN, BLOCK);
    assert_false(dc_sum_same(&got, &want));
    free(image);
}

TEST(addition_carries_and_wraps)
{
    struct dc_sum a = {.lo = UINT64_MAX, .hi = UINT64_MAX}, one = {.lo = 1};
    const struct dc_sum none = {0};

    dc_sum_merge(&a, &one);
    assert_true(dc_sum_same(&a, &none));
    a = (struct dc_sum){.lo = UINT64_MAX};
    dc_sum_merge(&a, &one);
    assert_int_equal(a.lo, 0);
    assert_int_equal(a.hi, 1);
}

TEST(checksum_round_trips_through_text)
{
    static const char *const wrong[] = {"", "0", "g0000000000000000000000000000000",
                                        "0000000000000000000000000000000A",
                                        "000000000000000000000000000000000"};
    const struct dc_sum sum = {.lo = 0x0123456789abcdefull, .hi = 0xfedcba9876543210ull};
    struct dc_sum got = {0};
    char text[DC_SUM_TEXT];

    assert_string_equal(dc_sum_text(&sum, text), "fedcba98765432100123456789abcdef");
    assert_true(dc_sum_parse(text, &got));
    assert_true(dc_sum_same(&got, &sum));
    for (size_t i = 0; i < DC_LEN(wrong); i++)
        assert_false(dc_sum_parse(wrong[i], &got));
    assert_true(dc_sum_same(&got, &sum));
}
