// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_visible.c - escaping of invisible characters in untrusted text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "base/text/text.h"
#include "decant/err.h"

static const struct {
    const char *text, *shown;
} rows[] = {
    {"", ""},
    {"disk 1.img", "disk 1.img"},
    {"B\xc3\xa4r \xe7\x8c\xab \xf0\x9f\x90\xbb \xe2\x9d\xa4\xef\xb8\x8f",
     "B\xc3\xa4r \xe7\x8c\xab \xf0\x9f\x90\xbb \xe2\x9d\xa4\xef\xb8\x8f"},
    {"\xd7\xa9\xd7\x9c\xd7\x95\xd7\x9d",
     "\xd7\xa9\xd7\x9c\xd7\x95\xd7\x9d"}, /* Hebrew itself */
    {"a\nb\tc\r", "a\\nb\\tc\\r"},
    {"\x1b[2J\x7f", "\\x1b[2J\\x7f"},
    {"\xc2\x9b"
     "2J",
     "\\u009b2J"}, /* the same in one character */
    {"gpj.\xe2\x80\xaegmi", "gpj.\\u202egmi"},
    {"\xe2\x80\x8b\xe2\x80\x8f\xe2\x81\xa6\xef\xbb\xbf\xd8\x9c",
     "\\u200b\\u200f\\u2066\\ufeff\\u061c"},
    {"\xf3\xa0\x81\x81", "\\U000e0041"}, /* a tag */
    {"caf\xe9", "caf\\xe9"},             /* Latin-1 */
    {"\xc0\xaf\xed\xa0\x80", "\\xc0\\xaf\\xed\\xa0\\x80"},
    {"\xe2\x80", "\\xe2\\x80"},
};

static void unprintable_characters_are_escaped(void **state)
{
    char shown[64];

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++)
        assert_string_equal(dc_escape_unprintable(rows[i].text, shown, sizeof shown),
                            rows[i].shown);
}

static void truncation_splits_no_character_or_escape(void **state)
{
    char shown[8];

    (void)state;
    assert_string_equal(dc_escape_unprintable("abcdefgh", shown, sizeof shown), "abcdefg");
    assert_string_equal(dc_escape_unprintable("abcdef\xc3\xa4", shown, sizeof shown), "abcdef");
    assert_string_equal(dc_escape_unprintable("ab\xe2\x80\xae", shown, sizeof shown), "ab");
    assert_string_equal(dc_escape_unprintable("a\xe2\x80\xae", shown, sizeof shown),
                        "a\\u202e");
}

static void error_messages_are_escaped(void **state)
{
    struct dc_err err = {0};

    (void)state;
    (void)dc_fail(&err, DC_NOT_FOUND, 0, "no file %s", "gpj.\xe2\x80\xaegmi");
    (void)dc_wrap(&err, "in %s", "a\x1b[2J");
    assert_string_equal(err.msg, "in a\\x1b[2J: no file gpj.\\u202egmi");
}

static void only_truncated_text_gets_an_ellipsis(void **state)
{
    char shown[8];

    (void)state;
    assert_string_equal(dc_escape_with_ellipsis("1234567", shown, sizeof shown), "1234567");
    assert_string_equal(dc_escape_with_ellipsis("12345678", shown, sizeof shown), "1234...");
    assert_string_equal(dc_escape_with_ellipsis("123\303\244678", shown, sizeof shown),
                        "123...");
    assert_string_equal(dc_escape_with_ellipsis("1\n23\033", shown, sizeof shown), "1\\n2...");
    assert_string_equal(dc_escape_with_ellipsis("1234", shown, 4), "...");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unprintable_characters_are_escaped),
        cmocka_unit_test(truncation_splits_no_character_or_escape),
        cmocka_unit_test(error_messages_are_escaped),
        cmocka_unit_test(only_truncated_text_gets_an_ellipsis),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
