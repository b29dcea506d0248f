// SPDX-License-Identifier: Apache-2.0
/* source/blank.c - a source that produces a given number of zeros as holes. */
#include "base/num.h"
#include "decant/cleanup.h"
#include "source/source.h"

#define HOLE_ALIGNMENT 4096ull /* Alignment required by `dc_span.whole_holes`. */

uint64_t dc_source_zero_span_length(const struct dc_span *span, uint64_t left)
{
    uint64_t whole = dc_align_down(left, HOLE_ALIGNMENT);

    return span->whole_holes && whole > span->cap ? whole : DC_MIN(left, (uint64_t)span->cap);
}

struct source_blank {
    struct dc_source src;
    uint64_t pos, end; /* Current offset, and end of the range to read. */
};

static enum dc_pull blank_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_blank *s = (struct source_blank *)st;

    (void)err;
    if (s->pos == s->end)
        return DC_PULL_END;
    span->kind = DC_SPAN_ZERO;
    span->off = s->pos;
    span->len = dc_source_zero_span_length(span, s->end - s->pos);
    s->pos += span->len;
    s->src.pulled += span->len;
    return DC_PULL_SPAN;
}

static int blank_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct source_blank *s = (struct source_blank *)st;
    uint64_t size = s->src.info.served_bytes;

    if (off > size)
        return dc_fail(err, DC_BAD_INPUT, 0, "seek past the end of a blank source");
    s->pos = off;
    s->end = off + DC_MIN(len, size - off);
    return 0;
}

static void blank_close(struct dc_stage *st)
{
    free(st);
}

static const struct dc_stage_ops blank_ops = {
    .name = "blank",
    .pull = blank_pull,
    .seek = blank_seek,
    .close = blank_close,
};

int dc_source_blank_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_source **ret, struct dc_err *err)
{
    (void)loop;
    (void)waker; /* This source never returns DC_PULL_WAIT. */
    if (spec->blank_bytes == 0)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "the blank source has a size of 0 bytes; specify the size of the volume");

    struct source_blank *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "blank source");
    *s = (struct source_blank){.src.st.ops = &blank_ops, .src.has_info = true};
    s->src.info = (struct dc_source_info){.served_bytes = spec->blank_bytes, .seekable = true};
    s->end = spec->blank_bytes;
    if (options->head_bytes > 0)
        s->end = DC_MIN(s->end, options->head_bytes);
    *ret = &s->src;
    return 0;
}
