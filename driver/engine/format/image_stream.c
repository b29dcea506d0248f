// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_stream.c - reads an image from start to end, in a format whose table comes
 * before all blocks.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "decant/stage.h"
#include "format/image_format.h"
#include "format/image_load.h"

/*
 * Emulates seeking in an unseekable source. Forward seeks skip data. Backward seeks work only
 * within the tables near the start of the file, which are kept in memory.
 */

struct forward_reader {
    struct dc_stage st;
    const char *format;    /* Format name for error messages. */
    uint64_t at, end;      /* Next offset to deliver, and end of the range to read. */
    uint64_t upstream_pos; /* Bytes read from upstream so far. */
    bool keeping;          /* Save the data that is read. Cleared once the tables are loaded. */
    uint64_t first;        /* File offset of the saved data. */
    uint8_t *kept;         /* The saved data. */
    size_t n, room, max;   /* Bytes saved, allocated and allowed. */
};

enum { INITIAL_CAPACITY = 64 * 1024 };

static int keep_bytes(struct forward_reader *f, const void *bytes, size_t len,
                      struct dc_err *err)
{
    uint64_t skipped = f->first > f->upstream_pos ? f->first - f->upstream_pos : 0;
    char most[DC_SIZE_TEXT];

    if (skipped >= len)
        return 0;
    bytes = (const uint8_t *)bytes + skipped;
    len -= (size_t)skipped;
    if (f->n + len > f->max)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the table of the %s image is larger than %s, the limit for images that are read "
            "as a stream; use a server that supports ranges, or convert the image with: "
            "qemu-img convert -O qcow2",
            f->format, dc_size_text(f->max, most));
    if (f->n + len > f->room) {
        size_t room = DC_MAX(f->room, (size_t)INITIAL_CAPACITY);

        while (room < f->n + len)
            room *= 2;
        void *grown = realloc(f->kept, room);
        if (!grown)
            return dc_fail(err, DC_NO_MEMORY, 0, "table of a streamed image");
        f->kept = grown;
        f->room = room;
    }
    memcpy(f->kept + f->n, bytes, len);
    f->n += len;
    return 0;
}

/* Reads up to `max` bytes from upstream, and saves them while the tables are loading. */
static enum dc_pull read_upstream(struct forward_reader *f, struct dc_span *span, uint64_t max,
                                  struct dc_err *err)
{
    struct dc_span piece = {.buf = span->buf, .cap = (size_t)DC_MIN(max, (uint64_t)span->cap)};
    enum dc_pull got = dc_stage_pull(f->st.up, &piece, err);

    if (got != DC_PULL_SPAN)
        return got;
    assert(piece.len <= piece.cap); /* Without `whole_holes`, a hole fits the buffer. */
    if (f->keeping && piece.kind == DC_SPAN_ZERO) {
        memset(piece.buf, 0, (size_t)piece.len);
        piece.kind = DC_SPAN_DATA;
    }
    if (f->keeping && keep_bytes(f, piece.buf, (size_t)piece.len, err) != 0)
        return DC_PULL_FAIL;
    span->kind = piece.kind;
    span->len = piece.len;
    f->upstream_pos += piece.len;
    return got;
}

static enum dc_pull forward_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct forward_reader *f = (struct forward_reader *)st;

    if (f->at >= f->end)
        return DC_PULL_END;
    if (f->at < f->upstream_pos) { /* forward_seek() has checked that this range is saved. */
        uint64_t left = DC_MIN(f->first + f->n, f->end) - f->at;

        span->kind = DC_SPAN_DATA;
        span->len = DC_MIN(left, (uint64_t)span->cap);
        memcpy(span->buf, f->kept + (f->at - f->first), (size_t)span->len);
    } else {
        enum dc_pull got = DC_PULL_SPAN;

        while (got == DC_PULL_SPAN && f->upstream_pos < f->at)
            got = read_upstream(f, span, f->at - f->upstream_pos, err);
        if (got == DC_PULL_SPAN)
            got = read_upstream(f, span, f->end - f->at, err);
        if (got != DC_PULL_SPAN)
            return got;
    }
    span->off = f->at;
    f->at += span->len;
    return DC_PULL_SPAN;
}

static int forward_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct forward_reader *f = (struct forward_reader *)st;
    uint64_t end = 0;

    if (!dc_add(off, len, &end))
        end = UINT64_MAX;
    if (off < f->upstream_pos &&
        (off < f->first || DC_MIN(end, f->upstream_pos) > f->first + f->n))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the %s image cannot be read as a stream, because byte %" PRIu64
                       " of its file is needed twice or comes before its table; use a server "
                       "that supports ranges, or convert it with: qemu-img convert -O qcow2",
                       f->format, off);
    f->at = off;
    f->end = end;
    return 0;
}

static void forward_close(struct dc_stage *st)
{
    (void)st; /* The stage is embedded in `image_stream`. */
}

static const struct dc_stage_ops forward_ops = {
    .name = "forward reader",
    .pull = forward_pull,
    .seek = forward_seek,
    .close = forward_close,
};

/*
 * Initializes a reader for `up`, which must be at offset 0. It saves at most `most` bytes from
 * offset `first`, and never keeps the caller's buffers.
 */
static void forward_init(struct forward_reader *f, struct dc_stage *up, const char *format,
                         uint64_t first, size_t most)
{
    *f = (struct forward_reader){.st = {.ops = &forward_ops, .up = up},
                                 .format = format,
                                 .end = UINT64_MAX,
                                 .keeping = true,
                                 .first = first,
                                 .max = most};
}

static void forward_done(struct forward_reader *f)
{
    free(f->kept);
    f->kept = NULL;
    f->n = f->room = 0;
}

/* --- The stream --- */

/*
 * A streamed image is read in three phases:
 *
 *   LOAD    build the map, or its next window, and keep the table in memory
 *   READ    deliver the blocks in file order
 *   DRAIN   read whatever follows the last block
 */

struct image_stream {
    struct dc_stage st;
    struct forward_reader file;
    struct dc_image_head head;
    /* The strings are not copied and must not be used. */
    struct dc_image_stream_options options;
    struct dc_loop *loop;
    struct dc_waker waker;
    enum { STREAM_LOAD, STREAM_READ, STREAM_DRAIN } phase;
    struct dc_image_load *load;
    struct dc_image_map *map;
    struct dc_stage *reader;
};

static int load_open(struct image_stream *s, struct dc_err *err)
{
    const struct dc_image_load_options options = {.file_bytes = UINT64_MAX,
                                                  .block = s->options.block,
                                                  .memory_bytes = s->options.memory_bytes / 2};

    return dc_image_load_open(&s->file.st, &s->head, &options, dc_steal(s->map), &s->load, err);
}

static int reader_open(struct image_stream *s, struct dc_err *err)
{
    const struct dc_image_read_options options = {.threads = s->options.threads};

    return dc_format_image_open(&s->file.st, s->map, &options, s->loop, s->waker, &s->reader,
                                err);
}

static enum dc_pull load_window(struct image_stream *s, struct dc_err *err)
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

/* Reads to the end of the file, so that an upstream digest covers all of it. */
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
    /* The inner reader must not keep the buffer. */
    struct dc_span borrowed = {.buf = span->buf, .cap = span->cap};

    while (s->phase != STREAM_DRAIN) {
        enum dc_pull got = s->phase == STREAM_LOAD ? load_window(s, err) : DC_PULL_SPAN;

        if (got == DC_PULL_SPAN)
            got = dc_stage_pull(s->reader, &borrowed, err);
        if (got == DC_PULL_SPAN) {
            span->kind = borrowed.kind;
            span->off = borrowed.off;
            span->len = borrowed.len;
        }
        if (got != DC_PULL_END)
            return got;
        s->reader->ops->close(s->reader);
        s->reader = NULL;
        s->phase = s->map->last ? STREAM_DRAIN : STREAM_LOAD;
    }
    return read_rest(s, &borrowed, err);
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
                      const struct dc_image_stream_options *options, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err)
{
    struct image_stream *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "streamed image");
    *s = (struct image_stream){.st = {.ops = &stream_ops, .up = up},
                               .head = *h,
                               .options = *options,
                               .loop = loop,
                               .waker = waker};
    forward_init(&s->file, up, h->format->name, h->tables_off, options->memory_bytes / 2);
    *ret = &s->st;
    return 0;
}
