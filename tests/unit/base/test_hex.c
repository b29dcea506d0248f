// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_hex.c - bytes to hexadecimal text and back. */
#include "base/num.h"
#include "base/text/hex.h"
#include "lib/test.h"

TEST(every_byte_survives_a_round_trip)
{
    uint8_t bytes[256], back[256];
    char text[2 * 256 + 1];

    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)i;
    assert_string_equal(dc_hex_encode("\x00\x9a\xff", 3, text), "009aff");
    assert_string_equal(dc_hex_encode(bytes, 0, text), "");
    assert_int_equal(dc_hex_decode(dc_hex_encode(bytes, sizeof bytes, text), back, sizeof back),
                     sizeof back);
    assert_memory_equal(back, bytes, sizeof bytes);
}

TEST(invalid_or_long_text_writes_nothing)
{
    static const char *const rows[] = {"", "a", "abc", "AB", "abxy", "ab ", " ab", "aabbcc"};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        uint8_t bytes[2] = {0};

        assert_int_equal(dc_hex_decode(rows[i], bytes, sizeof bytes), 0);
        assert_true(dc_all_zero(bytes, sizeof bytes));
    }
}
