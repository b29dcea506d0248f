// SPDX-License-Identifier: Apache-2.0
/* web/prometheus_text.c - validates and formats names, labels and numbers for Prometheus. */
#include "web/prometheus_text.h"

#include <inttypes.h>
#include <string.h>

/* Avoids isalpha(3), which depends on the locale. */
static bool is_word(char c, bool first, bool colon)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' ||
           (colon && c == ':') || (!first && c >= '0' && c <= '9');
}

static bool is_name(const char *s, bool colon)
{
    if (!is_word(*s, true, colon))
        return false;
    while (is_word(*s, false, colon))
        s++;
    return *s == '\0';
}

bool dc_text_metric_ok(const char *name)
{
    return is_name(name, true);
}

bool dc_text_label_ok(const char *name)
{
    return is_name(name, false) && strncmp(name, "__", 2) != 0 && strcmp(name, "le") != 0 &&
           strcmp(name, "quantile") != 0;
}

static unsigned char get_byte(const char *s, size_t i)
{
    return (unsigned char)s[i];
}

/*
 * Returns the length of the UTF-8 character at `s`, or 0 if it is invalid (Unicode 15.0, table
 * 3-7). Never reads past a NUL.
 */
static size_t measure_character(const char *s)
{
    unsigned char first = get_byte(s, 0), low = 0x80, high = 0xbf;
    size_t len = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;

    if (first > 0xf4)
        return 0;
    if (first == 0xe0)
        low = 0xa0;
    if (first == 0xf0)
        low = 0x90;
    if (first == 0xed)
        high = 0x9f;
    if (first == 0xf4)
        high = 0x8f;
    for (size_t i = 1; i < len; i++, low = 0x80, high = 0xbf)
        if (get_byte(s, i) < low || get_byte(s, i) > high)
            return 0;
    return len;
}

static bool is_control(const char *s, size_t len)
{
    unsigned char c = get_byte(s, 0);

    if (len == 2 && c == 0xc2)
        return get_byte(s, 1) < 0xa0; /* U+0080 to U+009F. */
    return len == 1 && ((c < ' ' && c != '\n') || c == 0x7f);
}

void dc_text_sanitize_label_value(const char *value, char ret[DC_TEXT_VALUE_MAX + 1])
{
    static const char unknown[] = "\xef\xbf\xbd";
    size_t at = 0;

    for (const char *s = value ? value : ""; *s;) {
        size_t len = measure_character(s);
        bool keep = len > 0 && !is_control(s, len);
        const char *what = keep ? s : unknown;
        size_t bytes = keep ? len : sizeof unknown - 1;

        if (at + bytes > DC_TEXT_VALUE_MAX)
            break;
        memcpy(ret + at, what, bytes);
        at += bytes;
        s += len ? len : 1;
    }
    ret[at] = '\0';
}

void dc_text_escape(struct dc_buf *out, const char *s, bool quotes)
{
    while (*s) {
        size_t plain = strcspn(s, quotes ? "\\\n\"" : "\\\n");

        dc_buf_add(out, s, plain);
        s += plain;
        if (*s == '\0')
            return;
        dc_buf_adds(out, *s == '\n' ? "\\n" : *s == '"' ? "\\\"" : "\\\\");
        s++;
    }
}

void dc_text_number(struct dc_buf *out, uint64_t n, unsigned decimals)
{
    uint64_t unit = 1;

    for (; decimals > 0 && n % 10 == 0; decimals--)
        n /= 10; /* Drop trailing zeros. */
    for (unsigned i = 0; i < decimals; i++)
        unit *= 10;
    dc_buf_addf(out, "%" PRIu64, n / unit);
    if (decimals > 0)
        dc_buf_addf(out, ".%0*" PRIu64, (int)decimals, n % unit);
}
