// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_stream.c - see image_stream.h.
 *
 *     LOAD    the map, or a window of it: the table passes by once, and is kept
 *     READ    the blocks, in the order of the file, as from any file that seeks
 *     DRAIN   what stands behind the last block
 */
#include "format/image_stream.h"

#include <stdlib.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "format/forward_reader.h"
#include "format/image_load.h"

struct image_stream {
    struct dc_stage st;
    struct forward_reader file;
    struct dc_image_head head;
    struct dc_image_stream_ways ways; /* without its texts */
    struct dc_loop *loop;
    struct dc_waker waker;
    enum { STREAM_LOAD, STREAM_READ, STREAM_DRAIN } phase;
    struct dc_image_load *load;
    struct dc_image_map *map;
    struct dc_stage *reader;
};

static int load_open(struct image_stream *s, struct dc_err *err)
{
    const struct dc_image_load_ways ways = {.file_bytes = UINT64_MAX,
                                            .block = s->ways.block,
                                            .memory_bytes = s->ways.memory_bytes / 2};

    return dc_image_load_open(&s->file.st, &s->head, &ways, dc_steal(s->map), &s->load, err);
}

static int reader_open(struct image_stream *s, struct dc_err *err)
{
    const struct dc_image_read_ways ways = {.threads = s->ways.threads};
    struct dc_image_part part;

    dc_image_map_split(s->map, 1, 0, &part);
    return dc_format_image_open(&s->file.st, s->map, &part, &ways, s->loop, s->waker,
                                &s->reader, err);
}

static enum dc_pull window_load(struct image_stream *s, struct dc_err *err)
{
    if (!s->load && load_open(s, err) != 0)
        return DC_PULL_FAIL;
    enum dc_pull got = dc_image_load_step(s->load, &s->map, err);
    if (got != DC_PULL_SPAN)
        return got;
    dc_image_load_close(dc_steal(s->load));
    s->file.keeping = false;
    if (s->map->last)
        forward_done(&s->file);
    s->phase = STREAM_READ;
    return reader_open(s, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

/* All that a digest below wants to have seen. */
static enum dc_pull read_rest(struct image_stream *s, struct dc_span *span, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN) {
        struct dc_span piece = {.buf = span->buf, .cap = span->cap};

        got = dc_stage_pull(s->st.up, &piece, err);
    }
    return got;
}

static enum dc_pull stream_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct image_stream *s = (struct image_stream *)st;
    struct dc_span lent = {.buf = span->buf, .cap = span->cap}; /* nothing is kept */

    while (s->phase != STREAM_DRAIN) {
        enum dc_pull got = s->phase == STREAM_LOAD ? window_load(s, err) : DC_PULL_SPAN;

        if (got == DC_PULL_SPAN)
            got = dc_stage_pull(s->reader, &lent, err);
        if (got == DC_PULL_SPAN) {
            span->kind = lent.kind;
            span->off = lent.off;
            span->len = lent.len;
        }
        if (got != DC_PULL_END)
            return got;
        s->reader->ops->close(s->reader);
        s->reader = NULL;
        s->phase = s->map->last ? STREAM_DRAIN : STREAM_LOAD;
    }
    return read_rest(s, &lent, err);
}

static void stream_close(struct dc_stage *st)
{
    struct image_stream *s = (struct image_stream *)st;

    if (s->reader)
        s->reader->ops->close(s->reader);
    dc_image_load_close(s->load);
    dc_image_map_free(s->map);
    forward_done(&s->file);
    free(s);
}

static const struct dc_stage_ops stream_ops = {
    .name = "image stream",
    .pull = stream_pull,
    .close = stream_close,
    .scattered = true,
};

int image_stream_open(struct dc_stage *up, const struct dc_image_head *h,
                      const struct dc_image_stream_ways *ways, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err)
{
    struct image_stream *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "streamed image");
    *s = (struct image_stream){.st = {.ops = &stream_ops, .up = up},
                               .head = *h,
                               .ways = *ways,
                               .loop = loop,
                               .waker = waker};
    forward_init(&s->file, up, h->format->name, h->tables_off, ways->memory_bytes / 2);
    *ret = &s->st;
    return 0;
}
