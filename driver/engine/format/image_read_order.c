// SPDX-License-Identifier: Apache-2.0
/* format/image_read_order.c - groups a map's runs into ranges to request and pieces to read. */
#include "format/image_read.h"

#include <inttypes.h>

#include "base/num.h"
#include "format/image_format.h"

/* Compressed clusters at most this far apart can share a batch. */
enum { PACKED_GAP = 4096 };

void read_order_init(struct read_order *r, const struct dc_image_map *map, bool whole)
{
    *r = (struct read_order){.map = map, .whole = whole, .at = map->zeros, .end = map->zeros};
}

/*
 * Returns true if run `i` can be read from `pos` without seeking: it starts within `spare`
 * bytes, or in the last sector of the previous compressed cluster.
 */
static bool is_run_next(const struct read_order *r, size_t i, uint64_t pos, uint64_t spare)
{
    const struct dc_image_run *run = &r->map->runs[i];
    uint64_t host = run->host;

    if (host >= pos)
        return r->whole || host - pos <= spare;
    return run->kind == DC_IMAGE_COMPRESSED &&
           r->map->runs[i - 1].kind == DC_IMAGE_COMPRESSED && pos - host < IMAGE_SHARED_BYTES;
}

/*
 * Returns the largest gap worth reading through instead of seeking. Apart from small gaps, the
 * wasted bytes never exceed the useful ones.
 */
static uint64_t get_max_gap(const struct dc_image_map *map, uint64_t used, uint64_t read)
{
    uint64_t gaps = read - DC_MIN(used, read), fair = used - DC_MIN(gaps, used);

    return DC_MAX(DC_MIN(fair, map->gap_bytes), (uint64_t)IMAGE_GAP_MIN);
}

bool read_order_next_window(struct read_order *r)
{
    size_t last = r->map->zeros + r->map->data;
    uint64_t used = 0;

    if (r->whole) {
        if (r->pos_end > 0)
            return false;
        r->pos_end = r->map->file_bytes;
        r->end = last;
        return r->pos_end > 0;
    }
    if (r->at == last)
        return false;
    r->pos = r->map->runs[r->at].host;
    r->pos_end = r->pos;
    for (r->end = r->at; r->end < last; r->end++) {
        const struct dc_image_run *run = &r->map->runs[r->end];

        if (r->end > r->at &&
            !is_run_next(r, r->end, r->pos_end, get_max_gap(r->map, used, r->pos_end - r->pos)))
            break;
        r->pos_end = DC_MAX(r->pos_end, run->host + run->bytes);
        used += run->bytes;
    }
    return true;
}

/*
 * Selects as many compressed clusters as fit the input and output limits and form one
 * contiguous disk range. Their order does not matter, since multithreaded writers store
 * neighbouring clusters in any order.
 */
static void select_compressed_batch(const struct read_order *r,
                                    const struct image_limits *limits, struct image_piece *p)
{
    const struct dc_image_run *first = &r->map->runs[r->at];
    uint64_t cluster = r->map->head.cluster_bytes, low = first->guest, high = low;
    uint64_t end = first->host, best_end = end, best_low = low, best_high = high;

    p->runs = 0;
    for (size_t n = 0; r->at + n < r->end; n++) {
        const struct dc_image_run *run = first + n;

        if (run->kind != DC_IMAGE_COMPRESSED || (n > 0 && run->host > end + PACKED_GAP))
            break;
        uint64_t run_end = run->host + run->bytes;
        end = DC_MAX(end, run_end);
        low = DC_MIN(low, run->guest);
        high = DC_MAX(high, run->guest);
        if (n > 0 && (end - first->host > limits->in || n >= limits->out / cluster))
            break;
        if (high - low == n * cluster) {
            p->runs = n + 1;
            best_end = end;
            best_low = low;
            best_high = high;
        }
    }
    p->kind = IMAGE_PIECE_COMPRESSED;
    p->run = first;
    p->guest = best_low;
    p->guest_len = best_high - best_low + dc_image_guest_bytes(&r->map->head, best_high);
    p->shared = r->pos > first->host ? (size_t)(r->pos - first->host) : 0;
    p->len = best_end > r->pos ? best_end - r->pos : 0;
}

bool read_order_peek_piece(const struct read_order *r, const struct image_limits *limits,
                           struct image_piece *ret)
{
    struct image_piece p = {.kind = IMAGE_PIECE_GAP, .off = r->pos};

    if (r->at == r->end) { /* With `whole`, also read the bytes after the last cluster. */
        uint64_t left = r->pos_end - r->pos;

        p.len = DC_MIN(left, limits->data);
        *ret = p;
        return p.len > 0;
    }
    const struct dc_image_run *run = &r->map->runs[r->at];
    uint64_t host = run->host + r->in_run;

    if (r->pos < host) {
        uint64_t gap = host - r->pos;

        p.len = DC_MIN(gap, limits->data);
    } else if (run->kind == DC_IMAGE_COMPRESSED) {
        select_compressed_batch(r, limits, &p);
    } else {
        uint64_t left = run->bytes - r->in_run;

        p.kind = IMAGE_PIECE_DATA;
        p.guest = run->guest + r->in_run;
        p.guest_len = p.len = DC_MIN(left, limits->data);
    }
    *ret = p;
    return true;
}

void read_order_advance(struct read_order *r, const struct image_piece *piece, uint64_t len)
{
    r->pos += len;
    if (piece->kind == IMAGE_PIECE_GAP)
        return;
    if (piece->kind == IMAGE_PIECE_COMPRESSED) {
        r->at += piece->runs;
    } else {
        r->in_run += len;
        if (r->in_run < r->map->runs[r->at].bytes)
            return;
        r->at++;
    }
    r->in_run = 0;
}

bool read_order_take_zeros(const struct dc_image_map *map, size_t *next, struct dc_span *ret)
{
    if (*next == map->zeros)
        return false;
    ret->kind = DC_SPAN_ZERO;
    ret->off = map->runs[*next].guest;
    ret->len = map->runs[(*next)++].bytes;
    return true;
}

bool read_order_is_sequential(const struct dc_image_map *map)
{
    struct read_order r = {.map = map, .whole = true};
    uint64_t pos = 0;

    if (map->partial > 0)
        return false;
    for (size_t i = map->zeros; i < map->zeros + map->data; i++) {
        uint64_t end = map->runs[i].host + map->runs[i].bytes;

        if (!is_run_next(&r, i, pos, 0))
            return false;
        pos = DC_MAX(pos, end);
    }
    return true;
}

enum dc_pull read_order_fail_truncated(const struct read_order *r, uint64_t off,
                                       struct dc_err *err)
{
    if (r->map->file_bytes == UINT64_MAX)
        (void)dc_fail(
            err, DC_CORRUPT, 0,
            "the %s image ends at byte %" PRIu64
            " of its file, but its table refers to data after that; fetch the image again",
            r->map->head.format->name, off);
    else
        (void)dc_fail(err, DC_CHANGED, 0,
                      "the %s image ended before byte %" PRIu64
                      " of its file; its earlier size was %" PRIu64,
                      r->map->head.format->name, off, r->map->file_bytes);
    return DC_PULL_FAIL;
}
