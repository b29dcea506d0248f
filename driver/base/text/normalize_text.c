// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/normalize_text.c - normalises text files. See RFC 2781 (UTF-16) and RFC 3629
 * (UTF-8).
 */
#include "base/text/normalize_text.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/num.h"

static size_t put_utf8(uint32_t c, char *to)
{
    static const uint8_t first[] = {0, 0xc0, 0xe0, 0xf0};
    const size_t more = c < 0x80 ? 0 : c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;

    to[0] = (char)(first[more] | c >> 6 * more);
    for (size_t i = 1; i <= more; i++)
        to[i] = (char)(0x80 | (c >> 6 * (more - i) & 0x3f));
    return more + 1;
}

static size_t convert_utf16(const uint8_t *data, size_t len, char *ret)
{
    uint16_t (*const load)(const void *) = data[0] == 0xff ? dc_le16 : dc_be16;
    size_t n = 0;

    for (size_t at = 2; at + 2 <= len; at += 2) {
        uint32_t c = load(data + at), low = at + 4 <= len ? load(data + at + 2) : 0;

        if ((c & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00) {
            c = 0x10000 + ((c & 0x3ff) << 10 | (low & 0x3ff));
            at += 2;
        }
        n += put_utf8((c & ~0x7ffu) == 0xd800 ? 0xfffd : c, ret + n);
    }
    return n;
}

size_t dc_normalize_text(const void *data, size_t len, char *ret)
{
    const char *text = data;
    size_t n = 0;

    if (len >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0)) {
        len = convert_utf16(data, len, ret);
        text = ret;
    }
    size_t at = len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    for (bool after_cr = false; at < len && text[at]; at++) {
        const char c = text[at];

        if (c != '\n' || !after_cr)
            ret[n++] = (char)(c == '\r' ? '\n' : c);
        after_cr = c == '\r';
    }
    ret[n] = '\0';
    return n;
}
