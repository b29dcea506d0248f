// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_visible.c - escaping of invisible characters in untrusted text. */
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "decant/err.h"
#include "lib/test.h"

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

TEST(unprintable_characters_are_escaped)
{
    char shown[64];

    for (size_t i = 0; i < DC_LEN(rows); i++)
        assert_string_equal(dc_escape_unprintable(rows[i].text, shown, sizeof shown),
                            rows[i].shown);
}

TEST(truncation_splits_no_character_or_escape)
{
    char shown[8];

    assert_string_equal(dc_escape_unprintable("abcdefgh", shown, sizeof shown), "abcdefg");
    assert_string_equal(dc_escape_unprintable("abcdef\xc3\xa4", shown, sizeof shown), "abcdef");
    assert_string_equal(dc_escape_unprintable("ab\xe2\x80\xae", shown, sizeof shown), "ab");
    assert_string_equal(dc_escape_unprintable("a\xe2\x80\xae", shown, sizeof shown),
                        "a\\u202e");
}

TEST(error_messages_are_escaped)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_NOT_FOUND, 0, "no file %s", "gpj.\xe2\x80\xaegmi");
    (void)dc_wrap(&err, "in %s", "a\x1b[2J");
    assert_string_equal(err.msg, "in a\\x1b[2J: no file gpj.\\u202egmi");
}

TEST(only_truncated_text_gets_an_ellipsis)
{
    char shown[8];

    assert_string_equal(dc_escape_with_ellipsis("1234567", shown, sizeof shown), "1234567");
    assert_string_equal(dc_escape_with_ellipsis("12345678", shown, sizeof shown), "1234...");
    assert_string_equal(dc_escape_with_ellipsis("123\303\244678", shown, sizeof shown),
                        "123...");
    assert_string_equal(dc_escape_with_ellipsis("1\n23\033", shown, sizeof shown), "1\\n2...");
    assert_string_equal(dc_escape_with_ellipsis("1234", shown, 4), "...");
}
