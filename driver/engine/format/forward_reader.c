// SPDX-License-Identifier: Apache-2.0
/* format/forward_reader.c - see forward_reader.h. */
#include "format/forward_reader.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"

enum { ROOM_FIRST = 64 * 1024 };

static int keep_bytes(struct forward_reader *f, const void *bytes, size_t len,
                      struct dc_err *err)
{
    uint64_t skipped = f->first > f->came ? f->first - f->came : 0;
    char most[DC_SIZE_TEXT];

    if (skipped >= len)
        return 0;
    bytes = (const uint8_t *)bytes + skipped;
    len -= (size_t)skipped;
    if (f->n + len > f->most)
        return dc_fail(
            err, DC_EXHAUSTED, 0,
            "the table of the %s image is larger than %s, the limit for images that are read "
            "as a stream; use a server that supports ranges, or convert the image with: "
            "qemu-img convert -O qcow2",
            f->format, dc_size_text(f->most, most));
    if (f->n + len > f->room) {
        size_t room = DC_MAX(f->room, (size_t)ROOM_FIRST);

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

/* The next bytes of up, at most max. */
static enum dc_pull read_on(struct forward_reader *f, struct dc_span *span, uint64_t max,
                            struct dc_err *err)
{
    struct dc_span piece = {.buf = span->buf, .cap = (size_t)DC_MIN(max, (uint64_t)span->cap)};
    enum dc_pull got = dc_stage_pull(f->st.up, &piece, err);

    if (got != DC_PULL_SPAN)
        return got;
    assert(piece.len <= piece.cap); /* sources tell of holes in pieces of the buffer */
    if (f->keeping && piece.kind == DC_SPAN_ZERO) {
        memset(piece.buf, 0, (size_t)piece.len);
        piece.kind = DC_SPAN_DATA;
    }
    if (f->keeping && keep_bytes(f, piece.buf, (size_t)piece.len, err) != 0)
        return DC_PULL_FAIL;
    span->kind = piece.kind;
    span->len = piece.len;
    f->came += piece.len;
    return got;
}

static enum dc_pull forward_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct forward_reader *f = (struct forward_reader *)st;

    if (f->at >= f->end)
        return DC_PULL_END;
    if (f->at < f->came) { /* seek has seen that it is kept */
        uint64_t left = DC_MIN(f->first + f->n, f->end) - f->at;

        span->kind = DC_SPAN_DATA;
        span->len = DC_MIN(left, (uint64_t)span->cap);
        memcpy(span->buf, f->kept + (f->at - f->first), (size_t)span->len);
    } else {
        enum dc_pull got = DC_PULL_SPAN;

        while (got == DC_PULL_SPAN && f->came < f->at)
            got = read_on(f, span, f->at - f->came, err);
        if (got == DC_PULL_SPAN)
            got = read_on(f, span, f->end - f->at, err);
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
    if (off < f->came && (off < f->first || DC_MIN(end, f->came) > f->first + f->n))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the %s image needs byte %" PRIu64 " of its file once more, or before its "
            "table, so that it cannot be read as a stream; serve it where ranges of a "
            "file can be asked for, or convert it with: qemu-img convert -O qcow2",
            f->format, off);
    f->at = off;
    f->end = end;
    return 0;
}

static void forward_close(struct dc_stage *st)
{
    (void)st; /* its owner's */
}

static const struct dc_stage_ops forward_ops = {
    .name = "forward reader",
    .pull = forward_pull,
    .seek = forward_seek,
    .close = forward_close,
};

void forward_init(struct forward_reader *f, struct dc_stage *up, const char *format,
                  uint64_t first, size_t most)
{
    *f = (struct forward_reader){.st = {.ops = &forward_ops, .up = up},
                                 .format = format,
                                 .end = UINT64_MAX,
                                 .keeping = true,
                                 .first = first,
                                 .most = most};
}

void forward_done(struct forward_reader *f)
{
    free(f->kept);
    f->kept = NULL;
    f->n = f->room = 0;
}
