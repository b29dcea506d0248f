// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/text.c - helpers for untrusted strings: path components, pasted values and safe
 * display.
 */
#include "base/text/text.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"

bool dc_starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

bool dc_ends_with(const char *text, const char *end)
{
    const size_t len = strlen(text), end_len = strlen(end);

    return len >= end_len && strcmp(text + len - end_len, end) == 0;
}

/* --- Validating names that become path components --- */

static bool is_alnum(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool dc_csi_name_ok(const char *name)
{
    size_t len = strlen(name);

    if (len == 0 || len > DC_CSI_NAME_MAX || !is_alnum(name[0]) || !is_alnum(name[len - 1]))
        return false;
    for (size_t i = 0; i < len; i++)
        if (!is_alnum(name[i]) && name[i] != '-' && name[i] != '.')
            return false;
    return true;
}

bool dc_path_is_under(const char *path, const char *dir, size_t len)
{
    while (len > 0 && dir[len - 1] == '/')
        len--;
    return len == 0 ||
           (strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0'));
}

/* --- Values pasted into Secrets, ConfigMaps, files and variables --- */

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define BLANKS          " \t\r"

void dc_pasted_trim(char *text)
{
    size_t mark = strncmp(text, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0;
    size_t len = strlen(text);

    while (len > mark && (text[len - 1] == '\n' || text[len - 1] == '\r'))
        text[--len] = '\0';
    memmove(text, text + mark, len - mark + 1);
}

size_t dc_pasted_url_len(const char *url)
{
    size_t len = strlen(url);

    while (len > 0 && strchr(BLANKS "\n", url[len - 1]))
        len--;
    return len;
}

int dc_pasted_check(const char *text, struct dc_err *err)
{
    size_t at = 0;

    for (; *text; text++) {
        unsigned char c = (unsigned char)*text;

        at += (c & 0xc0) != 0x80; /* Count characters, not UTF-8 continuation bytes. */
        if (c == '\n' || c == '\r')
            return dc_fail(err, DC_BAD_INPUT, 0, "character %zu is a line break; remove it",
                           at);
        if ((c < ' ' && c != '\t') || c == 0x7f)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "character %zu is the control character 0x%02x; remove it", at, c);
    }
    return 0;
}

/* Returns the start of the next line, or the end of the string. */
static const char *next_line(const char *p)
{
    p += strcspn(p, "\n");
    return *p ? p + 1 : p;
}

/*
 * Matches the BEGIN or END line of a "CERTIFICATE", "X509 CERTIFICATE" or "TRUSTED
 * CERTIFICATE".
 */
static bool is_boundary(const char *line, const char *word)
{
    const char *end = next_line(line);
    const char *label = memmem(line, (size_t)(end - line), "CERTIFICATE-----", 16);

    return strncmp(line, word, strlen(word)) == 0 && label != NULL;
}

static const char *add_line(struct dc_buf *pem, const char *line)
{
    size_t len = strcspn(line, "\n");

    while (len > 0 && strchr(BLANKS, line[len - 1]))
        len--;
    (void)dc_buf_add(pem, line, len); /* Failures are recorded in pem->failed. */
    (void)dc_buf_adds(pem, "\n");
    return next_line(line);
}

int dc_pasted_certificates(const char *text, struct dc_buf *pem, struct dc_err *err)
{
    unsigned n = 0;
    bool inside = false;

    if (strncmp(text, BYTE_ORDER_MARK, 3) == 0)
        text += 3;
    while (*text) {
        const char *line = text + strspn(text, BLANKS);

        if (!inside && is_boundary(line, "-----BEGIN ")) {
            inside = true;
            n++;
        }
        bool last = inside && is_boundary(line, "-----END ");
        text = inside ? add_line(pem, line) : next_line(line);
        inside = inside && !last;
    }
    if (inside)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "certificate %u has no line -----END CERTIFICATE-----: paste the "
                       "complete certificate",
                       n);
    return 0;
}

/* --- Making untrusted text safe to display --- */

/*
 * Code points to escape: controls (Cc), line and paragraph separators, and default-ignorable
 * characters other than variation selectors, which emoji use. From Unicode 15,
 * DerivedCoreProperties.txt and UnicodeData.txt.
 */
static const struct {
    uint32_t first, last;
} unprintable_ranges[] = {
    {0x0000, 0x001f},   {0x007f, 0x009f},   {0x00ad, 0x00ad},   {0x034f, 0x034f},
    {0x061c, 0x061c},   {0x115f, 0x1160},   {0x17b4, 0x17b5},   {0x180e, 0x180e},
    {0x200b, 0x200f},   {0x2028, 0x202e},   {0x2060, 0x206f},   {0x3164, 0x3164},
    {0xfeff, 0xfeff},   {0xffa0, 0xffa0},   {0xfff0, 0xfffb},   {0x1bca0, 0x1bca3},
    {0x1d173, 0x1d17a}, {0xe0000, 0xe00ff}, {0xe01f0, 0xe0fff},
};

/*
 * Decodes one character and returns its length, or 0 for invalid UTF-8 (Unicode 15, table 3-7).
 */
static size_t decode_utf8(const char *text, uint32_t *ret)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    const unsigned char *s = (const unsigned char *)text;
    size_t len = s[0] < 0x80 ? 1 : s[0] >= 0xf0 ? 4 : s[0] >= 0xe0 ? 3 : s[0] >= 0xc0 ? 2 : 0;

    if (len == 0 || s[0] > 0xf4)
        return 0;
    uint32_t c = len == 1 ? s[0] : s[0] & (0x7fu >> len);
    for (size_t i = 1; i < len; i++) {
        if ((s[i] & 0xc0) != 0x80) /* This also catches the terminating NUL. */
            return 0;
        c = c << 6 | (s[i] & 0x3fu);
    }
    if (c < least[len] || c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff))
        return 0;
    *ret = c;
    return len;
}

static bool is_visible(uint32_t c)
{
    for (size_t i = 0; i < DC_LEN(unprintable_ranges); i++)
        if (c >= unprintable_ranges[i].first && c <= unprintable_ranges[i].last)
            return false;
    return true;
}

size_t dc_scan_printable_char(const char *text, bool *ret_seen)
{
    uint32_t c = 0;
    size_t len = decode_utf8(text, &c);

    *ret_seen = len > 0 && is_visible(c);
    return len > 0 ? len : 1;
}

size_t dc_escape_char(const char *text, char ret[DC_VISIBLE_SIZE])
{
    uint32_t c = 0;
    size_t len = decode_utf8(text, &c);

    if (c == '\n' || c == '\r' || c == '\t')
        (void)snprintf(ret, DC_VISIBLE_SIZE, "\\%c", c == '\n' ? 'n' : c == '\r' ? 'r' : 't');
    else if (len <= 1)
        (void)snprintf(ret, DC_VISIBLE_SIZE, "\\x%02x", (unsigned char)*text);
    else
        (void)snprintf(ret, DC_VISIBLE_SIZE, c > 0xffff ? "\\U%08x" : "\\u%04x", c);
    return len > 0 ? len : 1;
}

/* Returns whether all of text fits. */
static bool escape_text(const char *text, char *ret, size_t size)
{
    char escape[DC_VISIBLE_SIZE];
    size_t used = 0;
    bool seen;

    while (*text) {
        size_t len = dc_scan_printable_char(text, &seen);

        if (!seen)
            (void)dc_escape_char(text, escape);
        const char *add = seen ? text : escape;
        size_t n = seen ? len : strlen(escape);
        if (n >= size - used)
            break;
        memcpy(ret + used, add, n);
        used += n;
        text += len;
    }
    ret[used] = '\0';
    return !*text;
}

char *dc_escape_unprintable(const char *text, char *ret, size_t size)
{
    (void)escape_text(text, ret, size);
    return ret;
}

char *dc_escape_with_ellipsis(const char *text, char *ret, size_t size)
{
    static const char ellipsis[] = "...";

    if (!escape_text(text, ret, size)) {
        (void)escape_text(text, ret, size - strlen(ellipsis));
        memcpy(ret + strlen(ret), ellipsis, sizeof ellipsis);
    }
    return ret;
}
