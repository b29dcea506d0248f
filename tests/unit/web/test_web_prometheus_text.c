// SPDX-License-Identifier: Apache-2.0
/* test_web_prometheus_text.c - names, hostile label values and exact numbers of the text format. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "web/prometheus_text.h"

TEST(metric_and_label_names_are_validated)
{
    static const struct {
        const char *name;
        bool metric, label;
    } cases[] = {
        {"decant_node_fills", true, true},
        {"a:b", true, false},
        {"_x9", true, true},
        {"9x", false, false},
        {"", false, false},
        {"a b", false, false},
        {"a-b", false, false},
        {"a\n", false, false},
        {"gr\xc3\xb6\xc3\x9f"
         "e",
         false, false},
        {"le", true, false},
        {"quantile", true, false},
        {"__name__", true, false},
        {"_le", true, true},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        assert_int_equal(dc_text_metric_ok(cases[i].name), cases[i].metric);
        assert_int_equal(dc_text_label_ok(cases[i].name), cases[i].label);
    }
}

#define NO "\xef\xbf\xbd" /* U+FFFD */

TEST(label_values_are_sanitised)
{
    static const struct {
        const char *given, *want;
    } cases[] = {
        {"plain", "plain"},
        {NULL, ""},
        {"", ""},
        {"a\nb\"c\\d", "a\nb\"c\\d"},
        {"a\rb\tc\x01\x7f", "a" NO "b" NO "c" NO NO},
        {"gr\xc3\xb6\xc3\x9f", "gr\xc3\xb6\xc3\x9f"},
        {"\xe2\x82\xac \xf0\x9f\x98\x80", "\xe2\x82\xac \xf0\x9f\x98\x80"},
        {"\xff\xfe", NO NO},
        {"\x80x", NO "x"},
        {"\xc3", NO},               /* cut off */
        {"\xe2\x82", NO NO},        /* cut off */
        {"\xc0\xaf", NO NO},        /* overlong "/" */
        {"\xe0\x80\xaf", NO NO NO}, /* overlong */
        {"\xed\xa0\x80", NO NO NO}, /* a surrogate */
        {"\xf0\x80\x80\x80", NO NO NO NO},
        {"\xf4\x90\x80\x80", NO NO NO NO}, /* beyond U+10FFFF */
        {"\xf5\x80", NO NO},
        {"\xc2\x85|\xc2\xa0", NO "|\xc2\xa0"}, /* a C1 control, and a space */
    };
    char got[DC_TEXT_VALUE_MAX + 1];

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_text_sanitize_label_value(cases[i].given, got);
        assert_string_equal(got, cases[i].want);
        char again[DC_TEXT_VALUE_MAX + 1];
        dc_text_sanitize_label_value(got, again); /* what is fit stays as it is */
        assert_string_equal(again, got);
    }
}

TEST(long_values_are_truncated_between_characters)
{
    char given[1000], got[DC_TEXT_VALUE_MAX + 1];

    memset(given, 'x', sizeof given);
    given[sizeof given - 1] = '\0';
    dc_text_sanitize_label_value(given, got);
    assert_int_equal(strlen(got), DC_TEXT_VALUE_MAX);
    /* Not within a character: 2 + 83 * 3 is 251, and the next has three bytes. */
    for (size_t i = 2; i + 3 < sizeof given; i += 3)
        memcpy(given + i, "\xe2\x82\xac", 3);
    dc_text_sanitize_label_value(given, got);
    assert_int_equal(strlen(got), 251);
}

TEST(special_characters_are_escaped)
{
    dc_autobuf struct dc_buf b = DC_BUF(100);

    dc_text_escape(&b, "a\\b\"c\nd", true);
    assert_string_equal(b.data, "a\\\\b\\\"c\\nd");
    dc_buf_reset(&b);
    dc_text_escape(&b, "\\\"\n", false);
    assert_string_equal(b.data, "\\\\\"\\n");
}

TEST(numbers_are_formatted_exactly)
{
    static const struct {
        uint64_t n;
        unsigned decimals;
        const char *want;
    } cases[] = {
        {0, 0, "0"},
        {0, 9, "0"},
        {1, 9, "0.000000001"},
        {1500000000, 9, "1.5"},
        {1000000000, 9, "1"},
        {100, 0, "100"},
        {1050, 3, "1.05"},
        {UINT64_MAX, 0, "18446744073709551615"},
        {UINT64_MAX, 9, "18446744073.709551615"},
        {(1ull << 53) + 1, 0, "9007199254740993"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autobuf struct dc_buf b = DC_BUF(100);

        dc_text_number(&b, cases[i].n, cases[i].decimals);
        assert_string_equal(b.data, cases[i].want);
    }
}
