// SPDX-License-Identifier: Apache-2.0
/* test_bandwidth.c - how a bandwidth is shared. */
#include "base/num.h"
#include "lib/test.h"
#include "node/fill/fill.h"

static const struct {
    const char *name;
    uint64_t total;
    size_t n;
    uint64_t own[4];
    uint64_t level;
} cases[] = {
    {"one fill", 100, 1, {0}, 100},
    {"two fills", 100, 2, {0, 0}, 50},
    {"three fills", 100, 3, {0, 0, 0}, 33},
    {"the other gets what is left", 100, 2, {10, 0}, 90},
    {"the order does not matter", 100, 2, {0, 10}, 90},
    {"a limit above the share changes nothing", 100, 2, {60, 0}, 50},
    {"two limits leave something", 100, 4, {10, 20, 0, 0}, 35},
    {"a limit that is below the share only after the first", 100, 4, {10, 30, 0, 0}, 30},
    {"a limit between the first and the last share", 100, 3, {40, 10, 0}, 50},
    {"nobody wants the rest", 100, 2, {10, 20}, 50},
    {"no fills", 100, 0, {0}, 100},
    {"never 0, which would mean no limit", 2, 4, {0, 0, 0, 0}, 1},
    {"the largest total", UINT64_MAX, 2, {0, 0}, UINT64_MAX / 2},
    {"the largest limit", UINT64_MAX, 2, {UINT64_MAX, 0}, UINT64_MAX / 2},
};

TEST(fair_share_respects_individual_limits)
{
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        uint64_t level =
            dc_bandwidth_compute_fair_share(cases[i].total, cases[i].own, cases[i].n);

        if (level != cases[i].level)
            fail_msg("%s: %llu", cases[i].name, (unsigned long long)level);
    }
}

TEST(shares_change_as_fills_join_and_leave)
{
    struct dc_bandwidth_share a = {0}, b = {.own_limit = 10}, c = {0};
    struct dc_bandwidth l;

    dc_bandwidth_init(&l, 100, 0);
    dc_bandwidth_join(&l, &a);
    assert_int_equal(dc_bandwidth_get_share(&l, &a), 100);
    dc_bandwidth_join(&l, &b);
    dc_bandwidth_join(&l, &c);
    assert_int_equal(dc_bandwidth_get_share(&l, &a), 45);
    assert_int_equal(dc_bandwidth_get_share(&l, &b), 10);
    dc_bandwidth_leave(&l, &b); /* from the middle */
    assert_int_equal(dc_bandwidth_get_share(&l, &a), 50);
    dc_bandwidth_leave(&l, &c); /* from the front */
    assert_int_equal(dc_bandwidth_get_share(&l, &a), 100);
    dc_bandwidth_join(&l, &c);
    dc_bandwidth_leave(&l, &a); /* from the end */
    assert_int_equal(dc_bandwidth_get_share(&l, &c), 100);
    dc_bandwidth_leave(&l, &c);
    assert_null(l.first);
    dc_bandwidth_done(&l);
}

TEST(namespaces_get_equal_shares)
{
    struct dc_bandwidth_share many[5],
        b = {.tenant = "b"},
        slow[2] = {{.tenant = "c", .own_limit = 4}, {.tenant = "c", .own_limit = 6}};
    struct dc_bandwidth l;

    dc_bandwidth_init(&l, 110, 0);
    for (size_t i = 0; i < DC_LEN(many); i++) {
        many[i] = (struct dc_bandwidth_share){.tenant = "a"};
        dc_bandwidth_join(&l, &many[i]);
    }
    assert_int_equal(dc_bandwidth_get_share(&l, &many[0]), 22);
    dc_bandwidth_join(&l, &b);
    dc_bandwidth_join(&l, &slow[0]);
    dc_bandwidth_join(&l, &slow[1]);
    assert_int_equal(dc_bandwidth_get_share(&l, &b), 50);
    assert_int_equal(dc_bandwidth_get_share(&l, &many[0]), 10);
    assert_int_equal(dc_bandwidth_get_share(&l, &slow[1]), 6);
    dc_bandwidth_done(&l);
}

TEST(only_own_limits_apply_without_a_total)
{
    struct dc_bandwidth_share a = {0}, b = {.own_limit = 10};
    struct dc_bandwidth l;

    dc_bandwidth_init(&l, 0, 0);
    dc_bandwidth_join(&l, &a);
    dc_bandwidth_join(&l, &b);
    assert_int_equal(dc_bandwidth_get_share(&l, &a), 0);
    assert_int_equal(dc_bandwidth_get_share(&l, &b), 10);
    dc_bandwidth_done(&l);
}

TEST(connections_are_divided_among_fills_and_pushes)
{
    struct dc_bandwidth_share a = {0}, b = {0}, push = {0}, second = {0};
    struct dc_bandwidth l;

    dc_bandwidth_init(&l, 1200, 40);
    dc_bandwidth_join(&l, &a);
    assert_int_equal(dc_bandwidth_get_connections(&l), 40);
    dc_bandwidth_join(&l, &b);
    assert_int_equal(dc_bandwidth_join_push(&l, &push), 5);
    assert_int_equal(dc_bandwidth_get_connections(&l), 17);
    assert_int_equal(dc_bandwidth_get_share(&l, &push), 400);
    assert_int_equal(dc_bandwidth_join_push(&l, &second), 4);
    assert_int_equal(dc_bandwidth_get_connections(&l), 15);
    assert_int_equal(dc_bandwidth_get_share(&l, &a), 300);
    dc_bandwidth_leave(&l, &push);
    dc_bandwidth_leave(&l, &second);
    assert_int_equal(dc_bandwidth_get_connections(&l), 20);
    dc_bandwidth_done(&l);

    dc_bandwidth_init(&l, 0, 1); /* everyone gets at least one connection */
    dc_bandwidth_join(&l, &a);
    assert_int_equal(dc_bandwidth_join_push(&l, &push), 1);
    assert_int_equal(dc_bandwidth_get_connections(&l), 1);
    dc_bandwidth_done(&l);
}
