// SPDX-License-Identifier: Apache-2.0
/* fill/written_map.c - tracks which ranges of a volume are written. */
#include "fill/written_map.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"

enum {
    GRANULE_MIN = 64 * 1024, /* Matches the smallest unit of zero detection. */
    GRANULE_MAX = 64 * 1024 * 1024,
    /* Maximum for sizes up to WRITTEN_UNSIZED. Existing journals depend on it. */
    GRANULE_USUAL = 4 * 1024 * 1024,
    MAX_GRANULES = 512 * 1024, /* 2 MiB of counters. */
    RANGE_TEXT = 40,           /* Room for "0123456789abcdef+0123456789abcdef ". */
};

int written_open(uint64_t size, bool sums, struct written_map *ret, struct dc_err *err)
{
    struct written_map c = {.size = size, .granule = GRANULE_MIN};
    uint32_t most = size > WRITTEN_UNSIZED ? GRANULE_MAX : GRANULE_USUAL;

    while (c.granule < most && size / c.granule > MAX_GRANULES - 1)
        c.granule *= 2;
    c.size = DC_MIN(size, (uint64_t)c.granule * MAX_GRANULES);
    c.n = (size_t)(c.size / c.granule + (c.size % c.granule > 0));
    c.missing = malloc(c.n * sizeof *c.missing + 1);
    if (sums)
        c.sums = calloc(c.n + 1, sizeof *c.sums);
    if (!c.missing || (sums && !c.sums)) {
        written_close(&c);
        return dc_fail(err, DC_NO_MEMORY, 0, "journal");
    }
    for (size_t i = 0; i < c.n; i++)
        c.missing[i] = c.granule;
    if (c.size % c.granule > 0)
        c.missing[c.n - 1] = (uint32_t)(c.size % c.granule);
    *ret = c;
    return 0;
}

void written_close(struct written_map *c)
{
    free(c->missing);
    free(c->sums);
    *c = (struct written_map){0};
}

uint32_t written_granule_bytes(const struct written_map *c, size_t i)
{
    uint64_t left = c->size - (uint64_t)i * c->granule;

    return (uint32_t)DC_MIN(left, c->granule);
}

void written_add(struct written_map *c, uint64_t off, uint64_t len)
{
    if (off >= c->size)
        return;
    len = DC_MIN(len, c->size - off);
    while (len > 0) {
        size_t i = (size_t)(off / c->granule);
        uint64_t room = c->granule - off % c->granule;
        uint32_t part = (uint32_t)DC_MIN(len, room);
        bool was_there = c->missing[i] == 0;

        c->missing[i] -= DC_MIN(part, c->missing[i]);
        if (!was_there && c->missing[i] == 0) {
            c->complete_bytes += written_granule_bytes(c, i);
            if (c->sums)
                dc_sum_merge(&c->sum, &c->sums[i]);
        }
        off += part;
        len -= part;
    }
}

void written_add_checksum(struct written_map *c, uint64_t off, const void *data, size_t len,
                          uint32_t block)
{
    const char *from = data;

    while (len > 0) {
        size_t i = (size_t)(off / c->granule);
        uint64_t room = c->granule - off % c->granule;
        size_t part = (size_t)DC_MIN(len, room);

        dc_sum_add(i < c->n ? &c->sums[i] : &c->sum, off, from, part, block);
        off += part;
        from += part;
        len -= part;
    }
}

void written_sum_present(const struct written_map *c, uint64_t off, const void *data,
                         size_t len, uint32_t block, struct dc_sum *sum)
{
    for (uint64_t done = 0, alike; done < len; done += alike) {
        alike = len - done;
        if (written_get_status(c, off + done, &alike))
            dc_sum_add(sum, off + done, (const char *)data + done, (size_t)alike, block);
    }
}

void written_sum_all(const struct written_map *c, struct dc_sum *ret)
{
    *ret = c->sum;
    for (size_t i = 0; i < c->n; i++) {
        if (c->missing[i] > 0)
            dc_sum_merge(ret, &c->sums[i]);
    }
}

void written_sum_before(const struct written_map *c, uint64_t end, struct dc_sum *sum)
{
    for (size_t i = 0; c->sums && i < end / c->granule; i++)
        dc_sum_merge(sum, &c->sums[i]);
}

int written_copy_without(const struct written_map *c, uint64_t from, uint64_t to,
                         struct written_map *ret, struct dc_err *err)
{
    if (written_open(c->size, false, ret, err) != 0)
        return -1;
    for (size_t i = 0; i < c->n; i++) {
        const uint64_t at = (uint64_t)i * c->granule;

        if (c->missing[i] == 0 && (at < from || at >= to))
            written_add(ret, at, c->granule);
    }
    return 0;
}

bool written_has(const struct written_map *c, uint64_t off, uint64_t len)
{
    uint64_t end = 0;

    if (!dc_add(off, len, &end) || end > c->size)
        return false;
    for (size_t i = (size_t)(off / c->granule); (uint64_t)i * c->granule < end; i++) {
        if (c->missing[i] > 0)
            return false;
    }
    return true;
}

/* Returns the first granule in [i, end) whose completeness equals `there`, or `end`. */
static size_t find_granule(const struct written_map *c, size_t i, size_t end, bool there)
{
    while (i < end && (c->missing[i] == 0) != there)
        i++;
    return i;
}

bool written_get_status(const struct written_map *c, uint64_t off, uint64_t *ret_len)
{
    if (off >= c->size)
        return false;

    size_t i = (size_t)(off / c->granule);
    bool there = c->missing[i] == 0;
    /* Scan only the requested range, since this is called for every entry of a cluster map. */
    uint64_t left = c->size - off, last = (off + DC_MIN(*ret_len, left) - 1) / c->granule;
    size_t next = find_granule(c, i, (size_t)last + 1, !there);
    uint64_t end = (uint64_t)next * c->granule;
    if (next < c->n || there) /* An unwritten range continues past the end of the map. */
        *ret_len = DC_MIN(*ret_len, DC_MIN(end, c->size) - off);
    return there;
}

bool written_find_gap(const struct written_map *c, uint64_t from, uint64_t *ret_off,
                      uint64_t *ret_len)
{
    if (from >= c->size)
        return false;

    size_t first = find_granule(c, (size_t)(from / c->granule), c->n, false);
    if (first == c->n)
        return false;

    uint64_t start = (uint64_t)first * c->granule;
    uint64_t end = (uint64_t)find_granule(c, first, c->n, true) * c->granule;
    start = DC_MAX(start, from);
    *ret_off = start;
    *ret_len = DC_MIN(end, c->size) - start;
    return true;
}

uint64_t written_end(const struct written_map *c)
{
    size_t n = c->n;

    while (n > 0 && c->missing[n - 1] > 0)
        n--;
    return DC_MIN((uint64_t)n * c->granule, c->size);
}

size_t written_count_ranges(const struct written_map *c)
{
    size_t ranges = 0;

    for (size_t i = 0; (i = find_granule(c, i, c->n, true)) < c->n; ranges++)
        i = find_granule(c, i, c->n, false);
    return ranges;
}

char *written_format_ranges(const struct written_map *c, size_t max_ranges)
{
    dc_autobuf struct dc_buf b = DC_BUF(max_ranges * RANGE_TEXT + 1);
    size_t i = 0;

    (void)dc_buf_adds(&b, "");
    for (size_t ranges = 0; ranges < max_ranges; ranges++) {
        size_t first = find_granule(c, i, c->n, true);

        if (first == c->n)
            break;
        i = find_granule(c, first, c->n, false);
        uint64_t start = (uint64_t)first * c->granule, end = (uint64_t)i * c->granule;
        end = DC_MIN(end, c->size);
        (void)dc_buf_addf(&b, "%s%" PRIx64 "+%" PRIx64, ranges > 0 ? " " : "", start,
                          end - start);
    }
    return dc_buf_steal(&b);
}

static bool read_hex(const char **at, char stop, uint64_t *ret)
{
    char *end = NULL;

    if (!strchr("0123456789abcdef", **at) || **at == '\0')
        return false;
    *ret = strtoull(*at, &end, 16);
    if (*end != stop && !(stop == ' ' && *end == '\0'))
        return false;
    *at = *end == '\0' ? end : end + 1;
    return true;
}

bool written_parse_ranges(struct written_map *c, const char *text)
{
    uint64_t before = 0;

    while (*text) {
        uint64_t off = 0, len = 0, end = 0;

        if (!read_hex(&text, '+', &off) || !read_hex(&text, ' ', &len) || len == 0 ||
            !dc_add(off, len, &end) || off < before || end > c->size)
            return false;
        written_add(c, off, len);
        before = end;
    }
    return true;
}

char *written_format_bitmap(const struct written_map *c)
{
    static const char digits[] = "0123456789abcdef";
    size_t len = (c->n + 3) / 4;
    char *text = malloc(len + 1);

    for (size_t i = 0; text && i < len; i++) {
        unsigned digit = 0;

        for (size_t bit = 0; bit < 4 && 4 * i + bit < c->n; bit++)
            digit |= (unsigned)(c->missing[4 * i + bit] == 0) << bit;
        text[i] = digits[digit];
    }
    if (text)
        text[len] = '\0';
    return text;
}

bool written_parse_bitmap(struct written_map *c, const char *text)
{
    static const char digits[] = "0123456789abcdef";
    size_t len = strlen(text);

    if (len != (c->n + 3) / 4 || strspn(text, digits) != len)
        return false;
    for (size_t i = 0; i < 4 * len; i++) {
        size_t digit = (size_t)(strchr(digits, text[i / 4]) - digits);

        if (!(digit >> i % 4 & 1))
            continue;
        if (i >= c->n)
            return false;
        written_add(c, (uint64_t)i * c->granule, c->granule);
    }
    return true;
}
