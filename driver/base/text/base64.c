// SPDX-License-Identifier: Apache-2.0
/* base/text/base64.c - base64 encoding and decoding (RFC 4648 section 4). */
#include "base/text/base64.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "decant/cleanup.h"

/* Returns the value of a base64 digit, or -1 if c is not one. */
static int decode_digit(char c)
{
    if (c >= 'A' && c <= 'Z')
        return c - 'A';
    if (c >= 'a' && c <= 'z')
        return c - 'a' + 26;
    if (c >= '0' && c <= '9')
        return c - '0' + 52;
    return c == '+' ? 62 : c == '/' ? 63 : -1;
}

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* Counts the '=' characters in s. Returns -1 if s contains anything else but whitespace. */
static int count_padding(const char *s)
{
    int pad = 0;

    for (; *s; s++) {
        if (*s == '=')
            pad++;
        else if (!is_space(*s))
            return -1;
    }
    return pad;
}

int dc_base64_decode(const char *text, char **ret, size_t *ret_len, struct dc_err *err)
{
    dc_autofree char *out = malloc(strlen(text) / 4 * 3 + 4);
    size_t len = 0, digits = 0;
    uint32_t bits = 0;

    if (!out)
        return dc_fail(err, DC_NO_MEMORY, 0, "base64");
    for (; *text && *text != '='; text++) {
        int digit = decode_digit(*text);

        if (is_space(*text))
            continue;
        if (digit < 0)
            return dc_fail(err, DC_BAD_INPUT, 0, "invalid base64: character %zu is not allowed",
                           digits + 1);
        bits = bits << 6 | (uint32_t)digit;
        digits++;
        if (digits % 4 != 1)
            out[len++] = (char)(bits >> (6 - 2 * ((digits + 3) % 4)) & 0xff);
    }

    int pad = count_padding(text);
    if (digits % 4 == 1 || pad != (int)((4 - digits % 4) % 4))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "invalid base64: it is truncated, or has data after the padding");
    if (!ret_len && memchr(out, 0, len))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the base64 value decodes to text that contains a NUL byte");
    out[len] = '\0';
    if (ret_len)
        *ret_len = len;
    *ret = dc_steal(out);
    return 0;
}

char *dc_base64_encode(const void *data, size_t len)
{
    static const char digits[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    const unsigned char *in = data;
    char *text = malloc((len + 2) / 3 * 4 + 1), *to = text;

    if (!text)
        return NULL;
    for (size_t i = 0; i < len; i += 3) {
        uint32_t bits = (uint32_t)in[i] << 16 | (i + 1 < len ? (uint32_t)in[i + 1] << 8 : 0) |
                        (i + 2 < len ? in[i + 2] : 0);

        *to++ = digits[bits >> 18];
        *to++ = digits[bits >> 12 & 63];
        *to++ = i + 1 < len ? digits[bits >> 6 & 63] : '=';
        *to++ = i + 2 < len ? digits[bits & 63] : '=';
    }
    *to = '\0';
    return text;
}
