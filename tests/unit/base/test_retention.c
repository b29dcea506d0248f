// SPDX-License-Identifier: Apache-2.0
/*
 * test_retention.c - which backups of a series are kept, and that pruning after each backup
 * keeps the same as pruning once.
 */
#include <string.h>

#include "base/num.h"
#include "base/time/retention.h"
#include "lib/test.h"

#define HOUR_S ((int64_t)3600)
#define DAY_S  (24 * HOUR_S)

/*
 * One backup per day from Thursday, 29 January 2026. F is full, i incremental and p incremental
 * and partial. H is i and held, P is i and pinned, D is F and doubtful, q is F and partial, and
 * U is F with an unknown time. G is F and degraded. A space is a day without a backup.
 */
TEST(rules_keep_the_expected_backups)
{
    static const struct {
        const char *name;
        struct dc_retention rules;
        const char *series, *kept;
    } rows[] = {
        {"no rules", {0}, "FiFp", "xxxx"},
        {"the last two", {.last = 2}, "FFFF", "..xx"},
        {"the last two are one chain", {.last = 2}, "FiiFi", "...xx"},
        {"a kept backup needs its chain", {.last = 2}, "FiiiF", "xxxxx"},
        {"partial backups do not count", {.last = 1}, "FiFppp", "..xxxx"},
        {"a held backup keeps its bases", {.last = 1}, "FiHiiF", "xxx..x"},
        {"a pinned backup keeps its base", {.last = 1}, "FPiFiF", "xx...x"},
        {"days without a backup do not count",
         {.periods = {[DC_DAILY] = 3}},
         "FFF     FF",
         "..x     xx"},
        {"two weeks", {.periods = {[DC_WEEKLY] = 2}}, "FFFFFFFFFFFFF", "....x......xx"},
        {"more weeks than there are", {.periods = {[DC_WEEKLY] = 9}}, "FFFFFFF", "x...x.x"},
        {"the first of the month", {.periods = {[DC_MONTHLY] = 1}}, "FiiFiiF", "...x..x"},
        {"the first of the month is incremental",
         {.periods = {[DC_MONTHLY] = 1}},
         "FFipiiF",
         ".xxxx.x"},
        {"an unknown time", {.periods = {[DC_DAILY] = 9}}, "U", "x"},
        {"partial full backups", {.last = 1}, "FqFqq", "..x.x"},
        {"a doubtful backup does not count for its day",
         {.periods = {[DC_DAILY] = 2}},
         "FFDF",
         ".xxx"},
        {"an unknown time counts for no day", {.periods = {[DC_DAILY] = 2}}, "FFUF", ".x.x"},
        {"doubtful backups do not count as the last", {.last = 1}, "FFDD", ".xxx"},
        {"the first of the month is doubtful",
         {.periods = {[DC_MONTHLY] = 1}},
         "FFFDFFF",
         "...xx.x"},
        {"degraded backups do not displace good ones", {.last = 2}, "FFFGGG", ".xx.xx"},
        {"good backups displace degraded ones", {.last = 2}, "GGFF", "..xx"},
        {"degraded backups represent their periods",
         {.periods = {[DC_WEEKLY] = 2}},
         "GGGGGGGGGGGGG",
         "....x......xx"},
        {"a period also keeps its first good backup",
         {.periods = {[DC_MONTHLY] = 1}},
         "FFFGGFFF",
         "...x.x.x"},
        {"the first of the year", {.periods = {[DC_YEARLY] = 5}}, "FFFFF", "x...x"},
    };

    for (size_t r = 0; r < DC_LEN(rows); r++) {
        struct dc_retained series[16];
        char kept[16] = "";
        size_t n = 0;

        for (const char *c = rows[r].series; *c; c++)
            if (*c != ' ')
                series[n++] = (struct dc_retained){
                    .time_s = *c == 'U' ? 0
                                        : dc_retention_parse_name_time("db-20260129-020000") +
                                              (c - rows[r].series) * DAY_S,
                    .partial = strchr("pq", *c),
                    .held = *c == 'H',
                    .pinned = *c == 'P',
                    .maybe_damaged = *c == 'D',
                    .degraded = *c == 'G',
                    .base = !strchr("FDGqU", *c)};
        series[n].kept = DC_KEPT_HELD | DC_KEPT_LAST;
        dc_retention_apply(&rows[r].rules, series, n);
        assert_int_equal(series[n].kept, DC_KEPT_HELD | DC_KEPT_LAST);
        n = 0;
        for (size_t i = 0; rows[r].series[i]; i++)
            kept[i] = rows[r].series[i] == ' ' ? ' ' : series[n++].kept ? 'x' : '.';
        if (strcmp(kept, rows[r].kept) != 0)
            fail_msg("%s: %s", rows[r].name, kept);
    }
}

TEST(a_month_begins_in_its_zone)
{
    struct dc_retained series[] = {{.time_s = dc_retention_parse_name_time("20260331-213000")},
                                   {.time_s = dc_retention_parse_name_time("20260331-223000")},
                                   {.time_s = dc_retention_parse_name_time("20260401-003000")}};
    struct dc_retention rules = {.periods = {[DC_MONTHLY] = 1}};
    struct dc_err err = {0};
    struct dc_zone berlin;

    dc_retention_apply(&rules, series, 3);
    assert_int_equal(series[1].kept, 0);
    assert_int_equal(series[2].kept, DC_KEPT_MONTHLY | DC_KEPT_LAST);
    assert_int_equal(dc_zone_load("Europe/Berlin", &berlin, &err), 0);
    rules.zone = &berlin;
    dc_retention_apply(&rules, series, 3);
    assert_int_equal(series[0].kept, 0);
    assert_int_equal(series[1].kept, DC_KEPT_MONTHLY);
    assert_true(dc_retention_needs_full_backup(&rules, series, 1, series[1].time_s));
    assert_false(dc_retention_needs_full_backup(&rules, series, 2, series[2].time_s));
}

/* Backups are a second apart. F is a full one, and a space ends a day. */
TEST(a_busy_day_ends_its_chain)
{
    static const struct {
        const char *name;
        const char *series;
        bool wants_full;
    } rows[] = {
        {"no backups", "", true},
        {"a day with a chain of eight has ended", "Fiiiiiii ", true},
        {"the busy day has not ended", "Fiiiiiii", false},
        {"a day with seven backups", "iiiiiii ", false},
        {"the second of eight backups is full", "FFiiiiii ", false},
        {"the last of eight backups is full", "FiiiiiiF ", false},
        {"seven backups on the last day", "F iiiiiii ", false},
        {"eight incremental backups on the last day", "F iiiiiiii ", true},
        {"a chain of eight spans two days", "Fiiiiii i ", false},
    };
    const struct dc_retention rules = {.periods = {[DC_DAILY] = 1}};

    for (size_t r = 0; r < DC_LEN(rows); r++) {
        /* The entry before the series must not be read. */
        struct dc_retained room[16] = {{0}}, *series = room + 1;
        int64_t time_s = 1;
        size_t n = 0;

        for (const char *c = rows[r].series; *c; time_s += *c++ == ' ' ? DAY_S : 1)
            if (*c != ' ')
                series[n++] = (struct dc_retained){.time_s = time_s, .base = *c == 'i'};
        if (dc_retention_needs_full_backup(&rules, series, n, time_s) != rows[r].wants_full)
            fail_msg("%s: '%s'", rows[r].name, rows[r].series);
    }
}

TEST(only_a_period_with_a_rule_ends_a_chain)
{
    static const struct dc_zone utc;
    const struct dc_retention none = {.zone = &utc}, monthly = {.periods = {[DC_MONTHLY] = 1}};
    const struct dc_retained december = {.time_s =
                                             dc_retention_parse_name_time("20251231-000000")};

    assert_false(dc_retention_has_rule(&none));
    assert_false(dc_retention_needs_full_backup(&none, &december, 1, december.time_s + DAY_S));
    assert_true(
        dc_retention_needs_full_backup(&monthly, &december, 1, december.time_s + DAY_S));
    assert_true(
        dc_retention_needs_full_backup(&monthly, &december, 1, december.time_s + 365 * DAY_S));
    assert_true(dc_retention_needs_full_backup(&monthly, NULL, 0, december.time_s));
}

TEST(each_reason_is_reported)
{
    struct dc_retained all[] = {{.held = true}, {.pinned = true}, {0}, {.base = 1}};
    const struct dc_retention rules = {.last = 1};

    /* A base that is not part of the series is left alone. */
    dc_retention_apply(&rules, &all[3], 1);
    assert_int_equal(all[2].kept, 0);
    assert_int_equal(all[3].kept, DC_KEPT_LAST);
    dc_retention_apply(&rules, all, DC_LEN(all));
    assert_int_equal(all[0].kept, DC_KEPT_HELD);
    assert_int_equal(all[1].kept, DC_KEPT_PINNED);
    assert_int_equal(all[2].kept, DC_KEPT_NEEDED);
}

static size_t delete_outdated(struct dc_retained *series, size_t n)
{
    size_t left = 0;

    for (size_t i = 0; i < n; i++)
        if (series[i].kept)
            series[left++] = series[i];
    return left;
}

TEST(pruning_on_the_way_loses_nothing_and_keeps_no_old_chain)
{
    enum { HOURS = 100 * 24 };
    static struct dc_retained all[HOURS], pruned[HOURS];
    const struct dc_retention rules = {.last = 3, .periods = {7, 4, 3, 2}};
    size_t n = 0;

    for (size_t i = 0; i < HOURS; i++) {
        all[i].time_s = dc_retention_parse_name_time("20261115-000000") + (int64_t)i * HOUR_S;
        all[i].base = !dc_retention_needs_full_backup(&rules, pruned, n, all[i].time_s);
        pruned[n++] = all[i];
        dc_retention_apply(&rules, pruned, n);
        n = delete_outdated(pruned, n);
    }
    dc_retention_apply(&rules, all, HOURS);
    assert_int_equal(delete_outdated(all, HOURS), n);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(pruned[i].time_s, all[i].time_s);
        assert_true(i + 24 > n || pruned[i].base == 0);
    }
    /* 22 February is a Monday: its hours, 6 days, 15, 8 and 1 February, 1 January, 1 December, 15 November. */
    assert_int_equal(n, 24 + 6 + 6);
}

TEST(time_is_parsed_from_a_backup_name)
{
    assert_int_equal(dc_retention_parse_name_time("db-19700102-000001"), DAY_S + 1);
    assert_int_equal(dc_retention_parse_name_time("db-20260230-020000"), 0);
    assert_int_equal(dc_retention_parse_name_time("db-20260131-020000-a"), 0);
    assert_int_equal(dc_retention_parse_name_time("db"), 0);
    assert_int_equal(dc_retention_parse_name_time(&"20260131-020000"[1]), 0);
    assert_int_equal(dc_retention_parse_name_time("a-name-without-a-time"), 0);
    assert_int_equal(dc_retention_parse_name_time("db-19691231-000000"), 0);
    assert_int_equal(dc_retention_parse_name_time("db-19700101-000001"), 1);
}
