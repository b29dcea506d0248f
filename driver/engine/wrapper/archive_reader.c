// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/archive_reader.c - reads the headers of a tar or zip, and skips the content between
 * them.
 */
#include "wrapper/archive_reader.h"

#include <string.h>

#include "base/num.h"

/* Covers the headers of several small files, or part of a zip's central directory. */
#define WINDOW_BYTES (64 * DC_KIB)
/* Reading through a smaller gap is faster than a new request. */
#define SEEK_MIN_BYTES (256 * DC_KIB)
/* Yield to the event loop after skipping this many buffers. */
enum { PIECES_BEFORE_YIELD = 64 };

static void on_yield_timer(struct dc_loop_timer *t)
{
    struct wrapper_reader *r = dc_container_of(t, struct wrapper_reader, yield_timer);

    r->waker.wake(r->waker.arg);
}

int reader_init(struct wrapper_reader *r, struct dc_err *err)
{
    uint64_t taken = 0;

    r->yield_timer.fire = on_yield_timer;
    return input_queue_init(&r->input, r->up, r->memory, &taken, err);
}

void reader_done(struct wrapper_reader *r)
{
    if (r->loop)
        dc_loop_timer_disarm(r->loop, &r->yield_timer);
    input_queue_done(&r->input);
    r->input = (struct input_queue){0};
}

static int seek_window(struct wrapper_reader *r, uint64_t off, uint64_t len, struct dc_err *err)
{
    uint64_t taken = 0;

    if (dc_stage_seek(r->up, off, len, err) != 0)
        return -1;
    input_queue_done(&r->input); /* The seek has released all lent buffers. */
    r->at = off;
    r->skip = 0;
    return input_queue_init(&r->input, r->up, r->memory, &taken, err);
}

int reader_seek(struct wrapper_reader *r, uint64_t off, struct dc_err *err)
{
    if (off >= r->total)
        return dc_fail(err, DC_CORRUPT, 0, "the archive ends too early");
    return seek_window(
        r, off, r->reads_content ? r->total - off : DC_MIN(WINDOW_BYTES, r->total - off), err);
}

int reader_restart(struct wrapper_reader *r, struct dc_err *err)
{
    r->total = 0;
    return seek_window(r, 0, UINT64_MAX, err);
}

void reader_consume(struct wrapper_reader *r, size_t n)
{
    r->at += n;
    if (n > 0)
        (void)input_queue_consume(&r->input, n);
}

void reader_skip(struct wrapper_reader *r, uint64_t n)
{
    r->skip += n;
}

bool reader_is_truncated(const struct wrapper_reader *r)
{
    return r->total > 0 ? r->at + r->skip > r->total : r->skip > 0;
}
/* Skips buffered input. Periodically returns DC_PULL_WAIT to yield to the event loop. */
static enum dc_pull skip_pieces(struct wrapper_reader *r)
{
    const struct input_queue_piece *p;

    while (r->skip > 0 && (p = input_queue_front(&r->input))) {
        size_t n = (size_t)DC_MIN(r->skip, (uint64_t)(p->len - p->used));

        r->skip -= n;
        reader_consume(r, n);
        if (r->loop && ++r->pieces == PIECES_BEFORE_YIELD) {
            r->pieces = 0;
            dc_loop_timer_arm(r->loop, &r->yield_timer, 0);
            return DC_PULL_WAIT;
        }
    }
    return DC_PULL_SPAN;
}

/* Fills the input queue. An error is reported only after the data before it is consumed. */
static enum dc_pull pull_pieces(struct wrapper_reader *r, struct dc_err *err)
{
    enum dc_pull got =
        r->err.kind == DC_OK ? input_queue_fill(&r->input, &r->err) : DC_PULL_FAIL;

    if (got != DC_PULL_FAIL)
        return got;
    if (input_queue_front(&r->input))
        return DC_PULL_SPAN;
    *err = r->err;
    return DC_PULL_FAIL;
}

/* Reads more input, and requests the next range when the current one ends. */
static enum dc_pull fill_input(struct wrapper_reader *r, struct dc_err *err)
{
    bool far = r->total > 0 && r->skip >= SEEK_MIN_BYTES;

    if (far && r->at + r->skip < r->total && reader_seek(r, r->at + r->skip, err) != 0)
        return DC_PULL_FAIL;
    enum dc_pull got = pull_pieces(r, err);
    if (got != DC_PULL_END || input_queue_front(&r->input) || r->at + r->skip >= r->total)
        return got;
    return reader_seek(r, r->at + r->skip, err) == 0 ? pull_pieces(r, err) : DC_PULL_FAIL;
}

enum dc_pull reader_peek(struct wrapper_reader *r, const uint8_t **ret, size_t *ret_len,
                         struct dc_err *err)
{
    for (;;) {
        enum dc_pull got = skip_pieces(r);
        const struct input_queue_piece *p = input_queue_front(&r->input);

        if (got != DC_PULL_SPAN)
            return got;
        if (p) {
            *ret = p->data + p->used;
            *ret_len = p->len - p->used;
            return DC_PULL_SPAN;
        }
        got = fill_input(r, err);
        /* DC_PULL_SPAN without data means that upstream kept all the buffers, so wait. */
        if (!input_queue_front(&r->input) || got == DC_PULL_FAIL)
            return got == DC_PULL_SPAN ? DC_PULL_WAIT : got;
    }
}

enum dc_pull reader_collect(struct wrapper_reader *r, void *to, size_t want, size_t *have,
                            struct dc_err *err)
{
    while (*have < want) {
        const uint8_t *data = NULL;
        size_t len = 0;
        enum dc_pull got = reader_peek(r, &data, &len, err);

        if (got != DC_PULL_SPAN)
            return got;
        len = DC_MIN(len, want - *have);
        memcpy((char *)to + *have, data, len);
        *have += len;
        reader_consume(r, len);
    }
    return DC_PULL_SPAN;
}
