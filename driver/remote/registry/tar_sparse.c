// SPDX-License-Identifier: Apache-2.0
/* registry/tar_sparse.c - the four ways in which a tar tells of holes. */
#include "registry/tar_sparse.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "registry/tar_number.h"

/* Of the old format: pairs of 12 bytes each, in the header and in the blocks behind it. */
enum {
    AT_PAIRS = 386,
    PAIRS = 4,
    AT_EXTENDED = 482,
    AT_REAL_SIZE = 483,
    MORE_PAIRS = 21,
    AT_MORE_EXTENDED = 504,
    FIELD = 12,
};

static int damaged(struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0, "the tar has a sparse file whose map is damaged");
}

static int add_extent(struct dc_tar_sparse *s, uint64_t off, uint64_t len, struct dc_err *err)
{
    if (len == 0)
        return 0; /* so a hole at the end is told */
    if (s->n == DC_TAR_EXTENTS)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the tar has a sparse file of more than a million pieces; pack it without "
            "--sparse");
    if (s->n == s->cap) {
        size_t cap = DC_MAX(2 * s->cap, (size_t)64);
        struct dc_tar_extent *data = realloc(s->data, cap * sizeof *data);

        if (!data)
            return dc_fail(err, DC_NO_MEMORY, 0, "map of a sparse file");
        s->data = data;
        s->cap = cap;
    }
    s->data[s->n++] = (struct dc_tar_extent){off, len};
    return 0;
}

/* --- The old format --- */

static int add_pairs(struct dc_tar_sparse *s, const unsigned char *at, size_t n,
                     struct dc_err *err)
{
    for (size_t i = 0; i < n && at[FIELD] != '\0'; i++, at += 2 * FIELD) {
        uint64_t off = 0, len = 0;

        if (!dc_tar_number(at, FIELD, &off) || !dc_tar_number(at + FIELD, FIELD, &len))
            return damaged(err);
        if (add_extent(s, off, len, err) != 0)
            return -1;
    }
    return 0;
}

int dc_tar_sparse_header(struct dc_tar_sparse *s, const unsigned char block[512],
                         bool *ret_more, struct dc_err *err)
{
    s->kind = DC_TAR_SPARSE;
    *ret_more = block[AT_EXTENDED] != 0;
    if (!dc_tar_number(block + AT_REAL_SIZE, FIELD, &s->bytes))
        return damaged(err);
    return add_pairs(s, block + AT_PAIRS, PAIRS, err);
}

int dc_tar_sparse_more(struct dc_tar_sparse *s, const unsigned char block[512], bool *ret_more,
                       struct dc_err *err)
{
    *ret_more = block[AT_MORE_EXTENDED] != 0;
    return add_pairs(s, block, MORE_PAIRS, err);
}

/* --- pax --- */

/* A number and the character behind it. */
static const char *take_number(const char *at, uint64_t *ret)
{
    uint64_t n = 0;
    const char *begin = at;

    for (; *at >= '0' && *at <= '9'; at++) {
        if (!dc_mul(n, 10, &n) || !dc_add(n, (uint64_t)(*at - '0'), &n))
            return NULL;
    }
    *ret = n;
    return at > begin ? at : NULL;
}

/* 0.1: "OFFSET,LENGTH,OFFSET,LENGTH". */
static int add_list(struct dc_tar_sparse *s, const char *at, struct dc_err *err)
{
    while (*at && *at != '\n') {
        uint64_t off = 0, len = 0;

        at = take_number(at, &off);
        if (at && *at == ',')
            at = take_number(at + 1, &len);
        if (!at || (*at != ',' && *at != '\n'))
            return damaged(err);
        at += *at == ',';
        if (add_extent(s, off, len, err) != 0)
            return -1;
    }
    return 0;
}

int dc_tar_sparse_record(struct dc_tar_sparse *s, const char *name, const char *value,
                         struct dc_err *err)
{
    uint64_t n = 0;

    if (strncmp(name, "name=", 5) == 0)
        return 0;
    if (s->kind == DC_TAR_DENSE)
        s->kind = DC_TAR_SPARSE;
    if (strncmp(name, "map=", 4) == 0)
        return add_list(s, value, err);
    if (!take_number(value, &n))
        return damaged(err);
    if (strncmp(name, "major=", 6) == 0 && n > 1)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the tar has a sparse file in a format that is not known; pack it without "
            "--sparse");
    if (strncmp(name, "major=", 6) == 0 && n == 1)
        s->kind = DC_TAR_SPARSE_CONTENT;
    if (strncmp(name, "size=", 5) == 0 || strncmp(name, "realsize=", 9) == 0)
        s->bytes = n;
    if (strncmp(name, "offset=", 7) == 0) /* 0.0: one after the other */
        s->off = n;
    return strncmp(name, "numbytes=", 9) == 0 ? add_extent(s, s->off, n, err) : 0;
}

/* Numbers, each with a line of its own: how many pairs, and then these. */
static int use_number(struct dc_tar_sparse *s, struct dc_err *err)
{
    uint64_t n = s->number;

    s->number = 0;
    s->digits = false;
    if (s->numbers++ == 0) {
        s->wanted = n;
        return 0;
    }
    if (s->numbers % 2 == 1)
        return add_extent(s, s->off, n, err);
    s->off = n;
    return 0;
}

int dc_tar_sparse_content(struct dc_tar_sparse *s, const unsigned char block[512],
                          bool *ret_more, struct dc_err *err)
{
    for (size_t i = 0; i < 512; i++) {
        if (block[i] >= '0' && block[i] <= '9') {
            if (!dc_mul(s->number, 10, &s->number) ||
                !dc_add(s->number, (uint64_t)(block[i] - '0'), &s->number))
                return damaged(err);
            s->digits = true;
            continue;
        }
        if (block[i] != '\n' || !s->digits)
            return damaged(err);
        if (use_number(s, err) != 0)
            return -1;
        if (s->wanted > DC_TAR_EXTENTS + 1)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the tar has a sparse file of more than a million pieces; pack it "
                           "without --sparse");
        *ret_more = s->numbers < 2 * s->wanted + 1;
        if (!*ret_more)
            return 0;
    }
    *ret_more = true;
    return 0;
}

int dc_tar_sparse_check(const struct dc_tar_sparse *s, uint64_t stored, struct dc_err *err)
{
    uint64_t end = 0, sum = 0;

    for (size_t i = 0; i < s->n; i++) {
        const struct dc_tar_extent *e = &s->data[i];

        /* GNU tar fills up each piece to a block and libarchive does not: nobody makes such. */
        if (e->off < end || !dc_add(e->off, e->len, &end) ||
            (i + 1 < s->n && e->len % 512 != 0))
            return damaged(err);
        sum += e->len; /* no more than end */
    }
    return end <= s->bytes && s->bytes <= INT64_MAX && sum == stored ? 0 : damaged(err);
}

void dc_tar_sparse_done(struct dc_tar_sparse *s)
{
    free(s->data);
    *s = (struct dc_tar_sparse){0};
}
