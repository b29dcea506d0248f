// SPDX-License-Identifier: Apache-2.0
/*
 * test_time_zone.c - UTC offsets match the C library's in every zone, and invalid zones are
 * refused.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/time/time_zone.h"
#include "lib/test.h"

#define YEAR_2024 1704067200
#define YEAR_2045 2366841600

static void expect_offset(const char *tz, int64_t time_s, int32_t offset_s)
{
    const time_t t = (time_t)time_s;
    struct tm tm;

    assert_non_null(localtime_r(&t, &tm));
    if (tm.tm_gmtoff != offset_s)
        fail_msg("%s at %lld: %d, not %ld", tz, (long long)time_s, offset_s, tm.tm_gmtoff);
}

/* Debian's files list transitions until 2037, so later ones come from the rule. */
static void compare_with_libc(const char *tz, const struct dc_zone *zone)
{
    assert_int_equal(setenv("TZ", tz, 1), 0);
    tzset();
    for (int64_t t = YEAR_2024; t < YEAR_2045;) {
        const struct dc_zone_span span = dc_zone_span_at(zone, t);
        const int64_t end_s = DC_MIN(span.until_s, (int64_t)YEAR_2045);

        assert_true(span.from_s <= t && t < span.until_s);
        assert_true(t == YEAR_2024 || span.from_s == t);
        for (; t < end_s; t += 100 * 86400)
            expect_offset(tz, t, span.offset_s);
        expect_offset(tz, end_s - 1, span.offset_s);
        t = end_s;
    }
}

TEST(all_zones_agree_with_libc)
{
    FILE *list = fopen("/usr/share/zoneinfo/zone1970.tab", "re");
    char line[512], name[128];
    unsigned n = 0;

    assert_non_null(list);
    while (fgets(line, sizeof line, list)) {
        struct dc_err err = {0};
        struct dc_zone zone;

        if (line[0] == '#' || sscanf(line, "%*s %*s %127s", name) != 1)
            continue;
        if (dc_zone_load(name, &zone, &err) != 0)
            fail_msg("%s", err.msg);
        compare_with_libc(name, &zone);
        n++;
    }
    (void)fclose(list);
    assert_true(n > 300);
}

/* A file with one type, no changes, and this rule. */
static size_t make_file(const char *rule, uint8_t ret[256])
{
    const uint8_t block[51] = {'T', 'Z', 'i', 'f', '2', [39] = 1, [43] = 1};

    memcpy(ret, block, sizeof block);
    memcpy(ret + sizeof block, block, sizeof block);
    return 2 * sizeof block +
           (size_t)snprintf((char *)ret + 2 * sizeof block, 128, "\n%s\n", rule);
}

TEST(every_rule_form_agrees_with_libc)
{
    static const char *const rules[] = {"CET-1CEST,M3.5.0,M10.5.0/3",
                                        "<-02>2<-01>,M3.5.0/-1,M10.5.0/0",
                                        "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0",
                                        "AAA3BBB,J59/1:30:15,J300", "AAA+3BBB,59,300/50"};
    static const char *const bad[] = {"CET",
                                      "CET-1CEST",
                                      "CET-1CEST,M13.5.0,M10.5.0",
                                      "<CET-1",
                                      "CET-25",
                                      "CET-1CEST,J0,J9",
                                      "CET-1CEST,1,2,3"};
    struct dc_zone zone;
    uint8_t file[256];

    for (size_t i = 0; i < DC_LEN(rules); i++) {
        const size_t len = make_file(rules[i], file);

        for (size_t cut = 0; cut < len; cut++)
            assert_false(dc_zone_parse(file, cut, &zone));
        assert_true(dc_zone_parse(file, len, &zone));
        compare_with_libc(rules[i], &zone);
    }
    for (size_t i = 0; i < DC_LEN(bad); i++)
        assert_false(dc_zone_parse(file, make_file(bad[i], file), &zone));
}

TEST(invalid_zones_are_refused)
{
    static const char *const names[] = {
        "Europe/Atlantis", "Europe",        "Local", "localtime",
        "right/UTC",       "Europe/../UTC", "/UTC",  "+01:00"};
    struct dc_err err = {0};
    struct dc_zone zone;

    for (size_t i = 0; i < DC_LEN(names); i++) {
        assert_int_equal(dc_zone_load(names[i], &zone, &err), -1);
        assert_non_null(strstr(err.msg, "unknown time zone"));
        dc_err_clear(&err);
    }
    assert_int_equal(setenv("TZDIR", "/nonexistent", 1), 0);
    assert_int_equal(dc_zone_load("UTC", &zone, &err), 0);
    assert_int_equal(dc_zone_span_at(&zone, YEAR_2024).offset_s, 0);
    assert_int_equal(dc_zone_load("Europe/Berlin", &zone, &err), -1);
    assert_non_null(strstr(err.msg, "tzdata"));
    assert_int_equal(unsetenv("TZDIR"), 0);
}
