// SPDX-License-Identifier: Apache-2.0
/* format/image_any_order.c - looks up the disk offsets of file data as it arrives. */
#include "format/image_any_order.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/image_format.h"
#include "format/image_read.h"

struct any_order_read {
    struct dc_stage st;
    const struct dc_image_map *map;
    struct dc_image_any_order_options options;
    size_t zero; /* Index of the next run of zeros. */
    struct read_order order;
    uint64_t missing; /* Bytes of the current file range that have not arrived. */
    /* What is left of a span that covers several runs, and its range in the file. */
    const char *rest;
    uint64_t rest_off, rest_end;
    char saved[];
};

bool dc_image_map_allows_any_order(const struct dc_image_map *map)
{
    for (size_t i = map->zeros; i < map->zeros + map->data; i++) {
        if (map->runs[i].kind != DC_IMAGE_DATA || map->runs[i].host % map->block != 0)
            return false;
    }
    return read_order_is_sequential(map);
}

/* Returns the first run of the current file range that ends after `off`, which lies in it. */
static const struct dc_image_run *find_run(const struct any_order_read *f, uint64_t off)
{
    size_t low = f->order.at, high = f->order.end - 1;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (f->map->runs[middle].host + f->map->runs[middle].bytes > off)
            high = middle;
        else
            low = middle + 1;
    }
    return &f->map->runs[low];
}

/* Moves the next run's share of `f->rest` to the span. Returns false if there is none. */
static bool deliver_rest(struct any_order_read *f, struct dc_span *span)
{
    if (f->rest_off == f->rest_end)
        return false;
    const struct dc_image_run *run = find_run(f, f->rest_off);
    const uint64_t from = DC_MIN(DC_MAX(run->host, f->rest_off), f->rest_end);
    const uint64_t to = DC_MIN(run->host + run->bytes, f->rest_end);
    const char *data = f->rest + (from - f->rest_off);

    f->rest = f->rest == span->buf
                  ? memcpy(f->saved, data + (to - from), (size_t)(f->rest_end - to))
                  : data + (to - from);
    f->rest_off = to;
    if (from == to)
        return false;
    if (data != span->buf)
        memmove(span->buf, data, (size_t)(to - from));
    span->kind = DC_SPAN_DATA;
    span->off = run->guest + (from - run->host);
    span->len = to - from;
    return true;
}

static enum dc_pull seek_next_range(struct any_order_read *f, struct dc_err *err)
{
    struct read_order *order = &f->order;

    order->at = order->end;
    if (!read_order_next_window(order))
        return DC_PULL_END;
    f->missing = order->pos_end - order->pos;
    if (dc_stage_seek(f->st.up, order->pos, f->missing, err) != 0 ||
        f->options.on_seek(f->options.arg, order->pos, order->pos_end, err) != 0)
        return DC_PULL_FAIL;
    return DC_PULL_SPAN;
}

static enum dc_pull pull_upstream(struct any_order_read *f, const struct dc_span *span,
                                  struct dc_err *err)
{
    struct dc_span piece = {.buf = span->buf, .cap = f->options.span_bytes};
    const enum dc_pull got = dc_stage_pull(f->st.up, &piece, err);

    if (got == DC_PULL_END)
        return read_order_fail_truncated(&f->order, f->order.pos_end, err);
    if (got != DC_PULL_SPAN)
        return got;
    if (piece.kind == DC_SPAN_ZERO)
        memset(piece.buf, 0, (size_t)piece.len);
    f->missing -= piece.len;
    f->rest = piece.buf;
    f->rest_off = piece.off;
    f->rest_end = piece.off + piece.len;
    return DC_PULL_SPAN;
}

static enum dc_pull any_order_pull(struct dc_stage *st, struct dc_span *span,
                                   struct dc_err *err)
{
    struct any_order_read *f = (struct any_order_read *)st;
    enum dc_pull got = DC_PULL_SPAN;

    if (read_order_take_zeros(f->map, &f->zero, span))
        return DC_PULL_SPAN;
    while (got == DC_PULL_SPAN && !deliver_rest(f, span))
        got = f->missing > 0 ? pull_upstream(f, span, err) : seek_next_range(f, err);
    return got;
}

static void any_order_close(struct dc_stage *st)
{
    free(st);
}

static const struct dc_stage_ops any_order_ops = {
    .name = "image",
    .pull = any_order_pull,
    .close = any_order_close,
    .scattered = true,
};

int dc_format_image_open_any_order(struct dc_stage *up, const struct dc_image_map *map,
                                   const struct dc_image_any_order_options *options,
                                   struct dc_stage **ret, struct dc_err *err)
{
    struct any_order_read *f = malloc(sizeof *f + options->span_bytes);

    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "image format");
    *f = (struct any_order_read){
        .st = {.ops = &any_order_ops, .up = up}, .map = map, .options = *options};
    read_order_init(&f->order, map, false);
    *ret = &f->st;
    return 0;
}
