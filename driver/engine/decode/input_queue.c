// SPDX-License-Identifier: Apache-2.0
/* decode/input_queue.c - queues input between an upstream stage and a decoder. */
#include "decode/input_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"

/* Large enough to amortize a library call, and small enough for the CPU cache. */
#define PIECE_BYTES (128 * DC_KIB)
#define PIECE_MIN   512
/* For smaller buffers, lending them upstream costs more than copying. */
#define PIECE_TO_KEEP (4 * DC_KIB)
/* Use only 1/16 of the memory, since the decompression window needs it more. */
#define SHARE           16
#define QUEUE_MAX_BYTES DC_MIB
/*
 * Buffers beyond those that upstream may keep: one in use, one queued and one for the current
 * pull.
 */
enum { EXTRA_BUFFERS = 3 };

int input_queue_init(struct input_queue *f, struct dc_stage *up, uint64_t memory,
                     uint64_t *ret_taken, struct dc_err *err)
{
    uint64_t most = DC_MIN(memory / SHARE, QUEUE_MAX_BYTES);

    *f = (struct input_queue){.up = up, .n = up->keeps + EXTRA_BUFFERS, .keep = up->keeps > 0};
    dc_monitor_init(&f->monitor);
    if (most / f->n < PIECE_TO_KEEP) {
        f->n = EXTRA_BUFFERS;
        f->keep = false;
    }
    f->size = (size_t)DC_MIN(most / f->n, PIECE_BYTES);
    f->size = DC_MAX(f->size, (size_t)PIECE_MIN);

    f->bytes = malloc(f->n * f->size);
    f->idle = calloc(f->n, sizeof *f->idle);
    f->queue = calloc(f->n, sizeof *f->queue);
    /* The caller frees these with input_queue_done(). */
    if (!f->bytes || !f->idle || !f->queue)
        return dc_fail(err, DC_NO_MEMORY, 0, "decoder");
    input_queue_reset(f);
    *ret_taken = f->n * f->size;
    return 0;
}

void input_queue_reset(struct input_queue *f)
{
    for (f->n_idle = 0; f->n_idle < f->n; f->n_idle++)
        f->idle[f->n_idle] = f->bytes + f->n_idle * f->size;
    f->len = 0;
    f->ended = false;
}

void input_queue_done(struct input_queue *f)
{
    if (!f->up)
        return;
    free(f->queue);
    free(f->idle);
    free(f->bytes);
    dc_monitor_done(&f->monitor);
}

static uint8_t *take_idle_buffer(struct input_queue *f)
{
    dc_monitor_lock(&f->monitor);
    uint8_t *buf = f->n_idle > 0 && !f->ended ? f->idle[--f->n_idle] : NULL;
    dc_monitor_unlock(&f->monitor);
    return buf;
}

static void return_idle_buffer(struct input_queue *f, uint8_t *buf, bool ended)
{
    dc_monitor_lock(&f->monitor);
    f->idle[f->n_idle++] = buf;
    f->ended = ended;
    if (ended)
        dc_monitor_wake_one(&f->monitor);
    dc_monitor_unlock(&f->monitor);
}

static void queue_add(struct input_queue *f, const struct dc_span *span)
{
    assert(span->len <= span->cap);
    if (span->kind == DC_SPAN_ZERO) /* A compressed file may be sparse too. */
        memset(span->buf, 0, (size_t)span->len);
    dc_monitor_lock(&f->monitor);
    f->queue[(f->at + f->len) % f->n] = (struct input_queue_piece){
        .data = span->buf, .buf = span->buf, .len = (size_t)span->len};
    f->len++;
    dc_monitor_wake_one(&f->monitor);
    dc_monitor_unlock(&f->monitor);
}

enum dc_pull input_queue_fill(struct input_queue *f, struct dc_err *err)
{
    uint8_t *buf;

    /* Bound the loop. Buffers freed in the meantime wait for the next call. */
    for (unsigned i = 0; i < f->n && (buf = take_idle_buffer(f)); i++) {
        struct dc_span span = {.buf = buf, .cap = f->size, .keep = f->keep};
        enum dc_pull got = dc_stage_pull(f->up, &span, err);

        if (got == DC_PULL_SPAN)
            queue_add(f, &span);
        else if (got != DC_PULL_WAIT || span.buf)
            return_idle_buffer(f, buf, got == DC_PULL_END);
        if (got != DC_PULL_SPAN && (got != DC_PULL_WAIT || span.buf))
            return got;
    }
    return f->ended ? DC_PULL_END : DC_PULL_SPAN;
}

const struct input_queue_piece *input_queue_front(const struct input_queue *f)
{
    return f->len > 0 ? &f->queue[f->at] : NULL;
}

bool input_queue_consume(struct input_queue *f, size_t n)
{
    struct input_queue_piece *p = &f->queue[f->at];

    if (f->len == 0)
        return false;
    p->used += n;
    if (p->used < p->len)
        return false;
    f->idle[f->n_idle++] = p->buf;
    f->at = (f->at + 1) % f->n;
    f->len--;
    return true;
}

bool input_queue_is_last(const struct input_queue *f)
{
    return f->ended && f->len <= 1;
}
