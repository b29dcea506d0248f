// SPDX-License-Identifier: Apache-2.0
/* decode/read_ahead.c - keeps the threads of upstream stages busy for a synchronous reader. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decode/decode.h"
#include "decode/input_queue.h"

struct read_ahead {
    struct dc_stage st;
    struct input_queue queue; /* Only one thread uses it, so its lock is not needed. */
    uint64_t offset;
    size_t taken; /* The last span's length. Its bytes stay in the queue until the next pull. */
};

/* Points `ret` to the next bytes in the queue, at most `ret->cap` of them. */
static enum dc_pull take_span(struct read_ahead *r, struct dc_span *ret, struct dc_err *err)
{
    if (r->taken > 0)
        (void)input_queue_consume(&r->queue, r->taken);
    r->taken = 0;
    const struct input_queue_piece *piece = input_queue_front(&r->queue);
    if (!piece || piece->used == 0) {
        if (input_queue_fill(&r->queue, err) == DC_PULL_FAIL)
            return DC_PULL_FAIL;
        piece = input_queue_front(&r->queue);
    }
    if (!piece)
        return r->queue.ended ? DC_PULL_END : DC_PULL_WAIT;
    ret->buf = piece->buf + piece->used;
    ret->kind = DC_SPAN_DATA;
    ret->off = r->offset;
    ret->len = r->taken = DC_MIN(piece->len - piece->used, ret->cap);
    r->offset += r->taken;
    return DC_PULL_SPAN;
}

static enum dc_pull read_ahead_pull(struct dc_stage *st, struct dc_span *span,
                                    struct dc_err *err)
{
    void *to = span->buf;
    const enum dc_pull got = take_span((struct read_ahead *)st, span, err);

    if (got == DC_PULL_SPAN)
        span->buf = memcpy(to, span->buf, (size_t)span->len);
    return got;
}

enum dc_pull dc_read_ahead_borrow(struct dc_stage *st, struct dc_span *ret, struct dc_err *err)
{
    struct read_ahead *r = (struct read_ahead *)st;

    *ret = (struct dc_span){.cap = r->queue.size};
    st->last = take_span(r, ret, err);
    return st->last;
}

static void read_ahead_close(struct dc_stage *st)
{
    struct read_ahead *r = (struct read_ahead *)st;

    input_queue_done(&r->queue);
    free(r);
}

int dc_read_ahead_open(struct dc_stage *up, uint64_t memory_bytes, struct dc_stage **ret,
                       struct dc_err *err)
{
    static const struct dc_stage_ops ops = {
        .name = "read-ahead", .pull = read_ahead_pull, .close = read_ahead_close};
    struct read_ahead *r = calloc(1, sizeof *r);
    uint64_t taken = 0;

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffers for reading ahead");
    r->st = (struct dc_stage){.ops = &ops, .up = up};
    if (input_queue_init(&r->queue, up, memory_bytes, &taken, err) != 0) {
        read_ahead_close(&r->st);
        return -1;
    }
    *ret = &r->st;
    return 0;
}
