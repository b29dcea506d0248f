// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_duration.c - which durations are accepted, and their length. */
#include "base/num.h"
#include "base/time/duration.h"
#include "lib/test.h"

TEST(units_are_added_and_rounded_up_to_seconds)
{
    static const struct {
        const char *text;
        uint64_t s;
    } rows[] = {{"0s", 0},        {"90s", 90},           {"5m", 300},     {"1h30m", 5400},
                {"30d", 2592000}, {"1d1h1m1s", 90061},   {"30m1h", 5400}, {"010s", 10},
                {"1ms", 1},       {"1000ms", 1},         {"1001ms", 2},   {"500ms500ms", 1},
                {"1m1ms", 61},    {"36500d", 3153600000}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        uint64_t s = 7;

        if (!dc_duration_parse(rows[i].text, &s) || s != rows[i].s)
            fail_msg("%s: %llu", rows[i].text, (unsigned long long)s);
    }
}

TEST(invalid_and_overflowing_durations_are_refused)
{
    static const char *const rows[] = {"",
                                       "30",
                                       "s",
                                       "1h30",
                                       "1hm",
                                       "-5s",
                                       "+5s",
                                       " 5s",
                                       "5s ",
                                       "1.5h",
                                       "1w",
                                       "1H",
                                       "0x10s",
                                       "99999999999999999999ms",
                                       "999999999999999d",
                                       "9999999999999999999ms9999999999999999999ms"};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        uint64_t s = 7;

        if (dc_duration_parse(rows[i], &s) || s != 7)
            fail_msg("%s", rows[i]);
    }
}
