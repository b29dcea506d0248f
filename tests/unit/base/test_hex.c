// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_hex.c - bytes to hexadecimal text and back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/num.h"
#include "base/text/hex.h"

static void every_byte_survives_a_round_trip(void **state)
{
    uint8_t bytes[256], back[256];
    char text[2 * 256 + 1];

    (void)state;
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)i;
    assert_string_equal(dc_hex_encode("\x00\x9a\xff", 3, text), "009aff");
    assert_string_equal(dc_hex_encode(bytes, 0, text), "");
    assert_int_equal(dc_hex_decode(dc_hex_encode(bytes, sizeof bytes, text), back, sizeof back),
                     sizeof back);
    assert_memory_equal(back, bytes, sizeof bytes);
}

static void invalid_or_long_text_writes_nothing(void **state)
{
    static const char *const rows[] = {"", "a", "abc", "AB", "abxy", "ab ", " ab", "aabbcc"};

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        uint8_t bytes[2] = {0};

        assert_int_equal(dc_hex_decode(rows[i], bytes, sizeof bytes), 0);
        assert_true(dc_all_zero(bytes, sizeof bytes));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_byte_survives_a_round_trip),
        cmocka_unit_test(invalid_or_long_text_writes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
