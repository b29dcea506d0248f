// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_backoff.c - waits grow, are capped, and are spread over their upper half. */
#include "base/num.h"
#include "base/time/backoff.h"
#include "lib/test.h"

TEST(delay_doubles_up_to_the_cap)
{
    static const struct {
        unsigned attempt;
        uint32_t random;
        uint64_t want;
    } rows[] = {
        {0, 0, 50},           {0, UINT32_MAX, 100},  {1, 0, 100},        {1, UINT32_MAX, 200},
        {3, UINT32_MAX, 800}, {4, UINT32_MAX, 1000}, {31, 0, 500},       {31, UINT32_MAX, 1000},
        {32, 0, 500},         {UINT32_MAX, 0, 500},  {2, 1u << 31, 300},
    };
    const struct dc_backoff b = {.base_ms = 100, .cap_ms = 1000};

    for (size_t i = 0; i < DC_LEN(rows); i++)
        assert_int_equal(dc_backoff_ms(&b, rows[i].attempt, rows[i].random), rows[i].want);
}

TEST(large_numbers_do_not_overflow)
{
    const struct dc_backoff b = {.base_ms = UINT32_MAX, .cap_ms = UINT32_MAX};

    assert_int_equal(dc_backoff_ms(&b, 31, UINT32_MAX), UINT32_MAX);
    assert_int_equal(dc_backoff_ms(&b, 99, 0), UINT32_MAX / 2);
}

TEST(jitter_goes_either_way)
{
    const struct dc_backoff b = {.base_ms = 100, .cap_ms = 1000};

    assert_int_equal(dc_backoff_around_ms(&b, 0, 0), 75);
    assert_int_equal(dc_backoff_around_ms(&b, 0, 255), 125);
    assert_int_equal(dc_backoff_around_ms(&b, 3, 0), 600);
    assert_int_equal(dc_backoff_around_ms(&b, UINT32_MAX, 255), 1250);
}
