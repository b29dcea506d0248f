// SPDX-License-Identifier: Apache-2.0
/* base/volume/extents.c - finds extents, and writes and checks their descriptions. */
#include "base/volume/extents.h"

#include <endian.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"

bool dc_is_extents_type(const char *content_type)
{
    const size_t len = strlen(DC_EXTENTS_TYPE);

    return content_type && strcspn(content_type, ";, ") == len &&
           strncasecmp(content_type, DC_EXTENTS_TYPE, len) == 0;
}

/* Returns the length of the leading blocks that are all zeros, or that are not. */
static size_t measure_run(const char *bytes, size_t len, bool of_zeros)
{
    size_t at = 0;

    while (at < len &&
           dc_all_zero(bytes + at, DC_MIN(len - at, DC_EXTENT_BLOCK_BYTES)) == of_zeros)
        at += DC_EXTENT_BLOCK_BYTES;
    return DC_MIN(at, len);
}

struct dc_extent dc_extent_find(const void *bytes, size_t len)
{
    const size_t zeros = measure_run(bytes, len, true);

    return (struct dc_extent){zeros,
                              measure_run((const char *)bytes + zeros, len - zeros, false)};
}

void dc_extent_write_header(uint64_t off, struct dc_extent e, void *ret)
{
    const uint64_t fields[] = {htobe64(off), htobe64(e.zeros), htobe64(e.len)};

    memcpy(ret, fields, DC_EXTENT_HEADER_BYTES);
}

int dc_extent_parse_header(const void *header, uint64_t off, uint64_t end,
                           struct dc_extent *ret, struct dc_err *err)
{
    const char *fields = header;
    const struct dc_extent e = {dc_be64(fields + 8), dc_be64(fields + 16)};

    if (dc_be64(fields) != off)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a record starts at byte %" PRIu64 ", but byte %" PRIu64 " is next",
                       dc_be64(fields), off);
    if (e.zeros == 0 && e.len == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "the record at byte %" PRIu64 " is empty", off);
    if (off > end || e.zeros > end - off || e.len > end - off - e.zeros)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the record at byte %" PRIu64
                       " exceeds the range, which ends at %" PRIu64,
                       off, end);
    *ret = e;
    return 0;
}

int dc_extent_parser_feed(struct dc_extent_parser *p, const void *bytes, size_t len,
                          size_t *ret_used, struct dc_extent *ret, struct dc_err *err)
{
    struct dc_extent record = {0};

    *ret = (struct dc_extent){.len = DC_MIN(p->data_left, len)};
    if (p->data_left > 0) {
        *ret_used = (size_t)ret->len;
        p->data_left -= ret->len;
        p->at += ret->len;
        return 0;
    }
    *ret_used = DC_MIN(len, sizeof p->header - p->header_len);
    memcpy(p->header + p->header_len, bytes, *ret_used);
    p->header_len = (p->header_len + *ret_used) % sizeof p->header;
    if (p->header_len > 0 || *ret_used == 0)
        return 0;
    if (dc_extent_parse_header(p->header, p->at, p->end, &record, err) != 0)
        return -1;
    ret->zeros = record.zeros;
    p->at += record.zeros;
    p->data_left = record.len;
    return 0;
}

bool dc_extents_measure(const uint64_t *list, size_t n, uint64_t data_len, uint64_t max,
                        uint64_t *ret)
{
    uint64_t total = 0, data = 0;

    for (size_t i = 0; i < n; i++) {
        if (list[i] > max - total)
            return false;
        total += list[i];
        data += i % 2 == 1 ? list[i] : 0;
    }
    *ret = total;
    return n % 2 == 0 && data == data_len;
}
