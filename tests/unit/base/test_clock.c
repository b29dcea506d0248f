// SPDX-License-Identifier: Apache-2.0
/* base/time/clock.c: formatting and parsing the API's timestamps. */
#include "base/time/clock.h"
#include "lib/test.h"

#include "base/num.h"

TEST(times_round_trip_through_rfc3339)
{
    static const int64_t times[] = {0, 1, 1767225599999, 1767225600000, 4102444800123};
    char text[DC_RFC3339_SIZE];

    for (size_t i = 0; i < DC_LEN(times); i++) {
        int64_t ms = -1;

        dc_clock_rfc3339(times[i], true, text);
        assert_true(dc_clock_parse(text, &ms));
        assert_true(ms == times[i]);
        dc_clock_rfc3339(times[i], false, text);
        assert_true(dc_clock_parse(text, &ms));
        assert_true(ms == times[i] / 1000 * 1000);
    }
}

TEST(rfc3339_text_is_parsed_or_refused)
{
    static const struct {
        const char *text;
        int64_t ms; /* -1 if the text is refused */
    } cases[] = {
        {"1970-01-01T00:00:01Z", 1000},
        {"1970-01-01T00:00:01.5Z", 1500},
        {"1970-01-01T00:00:01.123456Z", 1123},
        {"1970-01-01T00:00:01.04Z", 1040},
        {"2024-02-29T00:00:00Z", 1709164800000},
        {"1970-01-01T00:00:01.Z", -1},
        {"1970-01-01T00:00:01", -1},
        {"1970-01-01T00:00:01Zulu", -1},
        {"1970-01-01T02:30:01.5+02:30", 1500},
        {"1969-12-31T23:00:01-01:00", 1000},
        {"1970-01-01T00:00:01+1:00", -1},
        {"1970-01-01T00:00:01+0100", -1},
        {"1970-01-01T00:00:01+24:00", -1},
        {"1970-01-01T00:00:01+01:00Z", -1},
        {"1970-01-01 00:00:01Z", -1},
        {"1970-13-01T00:00:01Z", -1},
        {"", -1},
        {"yesterday", -1},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        int64_t ms = -1;

        assert_int_equal(dc_clock_parse(cases[i].text, &ms), cases[i].ms >= 0);
        assert_true(ms == cases[i].ms);
    }
}
