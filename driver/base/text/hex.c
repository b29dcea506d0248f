// SPDX-License-Identifier: Apache-2.0
/* base/text/hex.c - converts between bytes and lower-case hexadecimal text. */
#include "base/text/hex.h"

#include <string.h>

static const char digits[] = "0123456789abcdef";

char *dc_hex_encode(const void *bytes, size_t len, char *ret)
{
    const uint8_t *from = bytes;

    for (size_t i = 0; i < len; i++) {
        ret[2 * i] = digits[from[i] >> 4];
        ret[2 * i + 1] = digits[from[i] & 15];
    }
    ret[2 * len] = '\0';
    return ret;
}

static int decode_digit(char digit)
{
    return digit <= '9' ? digit - '0' : digit - 'a' + 10;
}

size_t dc_hex_decode(const char *text, uint8_t *ret, size_t max)
{
    const size_t len = strspn(text, digits) / 2;

    if (text[2 * len] || len > max)
        return 0;
    for (size_t i = 0; i < len; i++)
        ret[i] = (uint8_t)(decode_digit(text[2 * i]) << 4 | decode_digit(text[2 * i + 1]));
    return len;
}
