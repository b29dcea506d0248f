// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_pasted.c - invisible characters and other accidents in pasted values. */
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "lib/test.h"

TEST(line_ends_and_byte_order_marks_are_trimmed)
{
    static const struct {
        const char *text, *left;
    } rows[] = {
        {"", ""},
        {"pw", "pw"},
        {"pw\n", "pw"},
        {"pw\r\n\r\n", "pw"},
        {"\xef\xbb\xbfpw\n", "pw"},
        {"\xef\xbb\xbf\n", ""},
        {"\n", ""},
        {" p w \n", " p w "}, /* blanks may be meant */
        {"a\nb\n", "a\nb"},
        {"\"pw\"", "\"pw\""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[32];

        memcpy(text, rows[i].text, strlen(rows[i].text) + 1);
        dc_pasted_trim(text);
        assert_string_equal(text, rows[i].left);
    }
}

TEST(control_characters_are_reported_by_position)
{
    static const struct {
        const char *text, *says; /* NULL: fine */
    } rows[] = {
        {"p w\tx\xc3\xa4", NULL},
        {"a\nb", "character 2 is a line break"},
        {"\xc3\xa4\r", "character 2 is a line break"},
        {"ab\x1b", "character 3 is the control character 0x1b"},
        {"\x7f", "character 1 is the control character 0x7f"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};

        assert_int_equal(dc_pasted_check(rows[i].text, &err), rows[i].says ? -1 : 0);
        assert_true(!rows[i].says || strstr(err.msg, rows[i].says));
    }
}

#define BEGIN "-----BEGIN CERTIFICATE-----\n"
#define END   "-----END CERTIFICATE-----\n"

TEST(certificates_are_extracted_from_pasted_text)
{
    static const struct {
        const char *text, *left; /* NULL: refused */
    } rows[] = {
        {"", ""},
        {"hello\n", ""},
        {BEGIN "AA==\n" END, BEGIN "AA==\n" END},
        {"\xef\xbb\xbf" BEGIN "AA==\n" END, BEGIN "AA==\n" END},
        {"Root of A\r\n-----BEGIN CERTIFICATE-----\r\nAA==\r\n-----END CERTIFICATE-----\r\n\r\n"
         "# B\n  -----BEGIN CERTIFICATE-----  \n  BB==\n  -----END CERTIFICATE-----",
         BEGIN "AA==\n" END BEGIN "BB==\n" END},
        {"-----BEGIN PRIVATE KEY-----\nkk\n-----END PRIVATE KEY-----\n" BEGIN "AA==\n" END,
         BEGIN "AA==\n" END},
        {"-----BEGIN TRUSTED CERTIFICATE-----\nTT\n-----END TRUSTED CERTIFICATE-----",
         "-----BEGIN TRUSTED CERTIFICATE-----\nTT\n-----END TRUSTED CERTIFICATE-----\n"},
        {BEGIN "AA==\n" END BEGIN "BB", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autobuf struct dc_buf pem = DC_BUF(1000);
        struct dc_err err = {0};
        int rc = dc_pasted_certificates(rows[i].text, &pem, &err);

        if (rows[i].left && strcmp(pem.data ? pem.data : "", rows[i].left) != 0)
            fail_msg("row %zu: %s", i, pem.data);
        assert_int_equal(rc, rows[i].left ? 0 : -1);
        assert_true(rows[i].left || strstr(err.msg, "certificate 2 has no line"));
    }
}
