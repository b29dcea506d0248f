// SPDX-License-Identifier: Apache-2.0
/* fill/any_order.c - decides whether the source may deliver an image in any order. */
#include "fill/any_order.h"

#include "base/num.h"
#include "fill/state.h"
#include "format/format.h"
#include "format/image_any_order.h"
#include "source/http/any_order.h"

bool reader_reads_source_directly(const struct reader *c)
{
    const struct pipeline *p = &c->pipe;

    return p->n_decoders == 0 && !p->wrapper && p->extents.step == EXTENTS_NONE;
}

/* A hole that arrives in pieces must not make a thin device allocate its chunks. */
static bool can_zero_in_pieces(const struct dc_fill *f, size_t span_bytes)
{
    return span_bytes % DC_MAX(f->out.target.chunk, f->out.target.zero_granule) == 0;
}

static bool suits_reader(const struct dc_fill *f, const struct reader *c)
{
    const size_t span_bytes = f->out.options.slot_bytes;

    if (!reader_reads_source_directly(c) || c->pipe.digest || f->source.chunk_hashes ||
        f->out.sink->stream || ANY_ORDER_GRAIN % span_bytes != 0 ||
        !dc_source_prefers_any_order(c->pipe.source))
        return false;
    for (const struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next) {
        if (t->out.sink && !can_zero_in_pieces(t, span_bytes))
            return false;
    }
    return can_zero_in_pieces(f, span_bytes);
}

int any_order_begin_range(struct dc_fill *f, struct reader *c, struct dc_err *err)
{
    const size_t span_bytes = f->out.options.slot_bytes;

    c->has_any_order = c->end - c->pos > 2 * ANY_ORDER_GRAIN && suits_reader(f, c);
    if (!c->has_any_order)
        return 0;
    dc_format_raw_take_offsets(c->pipe.raw);
    /* The first block is assembled in order, and the last one is searched for a footer. */
    return dc_source_allow_any_order(c->pipe.source, c->pos + span_bytes,
                                     c->end - ANY_ORDER_GRAIN, span_bytes, err);
}

bool any_order_suits_map(const struct dc_fill *f, const struct reader *c)
{
    return suits_reader(f, c) && dc_image_map_allows_any_order(f->tables.map);
}

static int on_image_seek(void *arg, uint64_t from, uint64_t to, struct dc_err *err)
{
    struct dc_fill *f = arg;

    return dc_source_allow_any_order(f->source.readers[0].pipe.source, from, to,
                                     f->out.options.slot_bytes, err);
}

int any_order_build_image(struct dc_fill *f, struct reader *c, struct dc_err *err)
{
    const struct dc_image_any_order_options options = {
        .span_bytes = f->out.options.slot_bytes, .on_seek = on_image_seek, .arg = f};

    if (dc_format_image_open_any_order(c->pipe.top, f->tables.map, &options, &c->pipe.top,
                                       err) != 0)
        return -1;
    return pipeline_detect_zeros(&c->pipe, options.span_bytes, f->out.target.zero_granule, err);
}
