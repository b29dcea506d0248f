// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_rate.c - bytes a second, over simulated time. */
#include "base/num.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "net/http_internal.h"

TEST(zero_limit_never_waits)
{
    struct dc_rate r;

    dc_rate_init(&r, 0, 5);
    for (int i = 0; i < 5; i++) {
        assert_int_equal(dc_rate_wait_ns(&r, 5), 0);
        dc_rate_spend(&r, UINT32_MAX);
    }
}

/* This holds for any piece size, and with late timers. */
TEST(rate_is_reached_but_not_exceeded)
{
    static const struct {
        const char *name;
        uint64_t per_s, piece, late_ns;
    } rows[] = {
        {"punctual timers", 100000, 16384, 0},
        {"late timers", 100000, 16384, 3000000},
        {"single bytes", 100000, 1, 0},
        {"one byte per second", 1, 1, 0},
        {"pieces that take longer than a second", 3, 100, 7},
        {"1 GB/s with late timers", 1000000000, 16384, 2000000},
        {"an odd rate", 7777777, 131072, 9999},
        {"10 GB/s with late timers", 10000000000, 16384, 1000000},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const uint64_t start = 77 * DC_NS_PER_S;
        uint64_t now = start, spent = 0;
        struct dc_rate r;

        print_message("%s\n", rows[i].name);
        dc_rate_init(&r, rows[i].per_s, now);
        for (int n = 0; n < 20000; n++) {
            uint64_t wait = dc_rate_wait_ns(&r, now);

            if (wait > 0)
                now += wait + rows[i].late_ns;
            assert_int_equal(dc_rate_wait_ns(&r, now), 0); /* one wait is enough */
            dc_rate_spend(&r, rows[i].piece);
            spent += rows[i].piece;
        }
        double want = (double)rows[i].per_s * (double)(now - start) / DC_NS_PER_S;
        double slack = (double)rows[i].piece + (double)rows[i].per_s / 10 + 16384;
        assert_true((double)spent <= want + (double)rows[i].piece + 1);
        assert_true((double)spent >= want - slack);
    }
}

/* After an idle hour, the budget is only a tenth of a second. */
TEST(silence_is_not_saved_up)
{
    const uint64_t hour = 3600 * DC_NS_PER_S;
    struct dc_rate r;

    dc_rate_init(&r, 1000000, 0);
    assert_int_equal(dc_rate_wait_ns(&r, hour), 0);
    dc_rate_spend(&r, 100000);
    assert_true(dc_rate_wait_ns(&r, hour) > 0);
    assert_int_equal(dc_rate_wait_ns(&r, hour), 1000);
    dc_rate_spend(&r, 1000000);
    assert_int_equal(dc_rate_wait_ns(&r, hour), DC_NS_PER_S + 1000);
    /* Time going backwards adds no budget. */
    assert_int_equal(dc_rate_wait_ns(&r, hour - 5), DC_NS_PER_S + 1000);
}

TEST(extreme_values_do_not_overflow)
{
    struct dc_rate r;

    dc_rate_init(&r, UINT64_MAX, 1);
    assert_int_equal(dc_rate_wait_ns(&r, UINT64_MAX), 0);
    for (int i = 0; i < 1000; i++)
        dc_rate_spend(&r, UINT64_MAX);
    dc_rate_init(&r, 1, 0);
    for (int i = 0; i < 100; i++)
        dc_rate_spend(&r, UINT64_MAX);
    assert_true(dc_rate_wait_ns(&r, 1) > 100ull * UINT32_MAX);
    assert_true(dc_rate_wait_ns(&r, UINT64_MAX) > 0);
}
