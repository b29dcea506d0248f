// SPDX-License-Identifier: Apache-2.0
/* unit/source/source_fixture.c - see source_fixture.h. */
#include "unit/source/source_fixture.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/time/clock.h"

void t_pull_wake(void *arg)
{
    struct t_pull *t = arg;

    t->wakes++;
}

void t_pull_init(struct t_pull *t, size_t out_cap)
{
    *t = (struct t_pull){.cap = T_CAP, .out_cap = out_cap};
    t->empty = open("/dev/null", O_RDONLY | O_CLOEXEC);
    t->out = calloc(1, out_cap);
    for (size_t i = 0; i < T_BUFFERS; i++)
        t->borrowed[i] = t->all[i] = malloc(T_CAP);
    assert_int_equal(dc_loop_new(&t->loop, &t->err), 0);
    dc_source_options_default(&t->options);
    t->options.backoff.cap_ms = t->options.backoff.base_ms = 1;
}

void t_pull_open(struct t_pull *t)
{
    const struct dc_waker waker = {t_pull_wake, t};

    if (dc_source_open(t->loop, &t->spec, &t->options, waker, &t->src, &t->err) != 0)
        fail_msg("open: %s", t->err.msg);
}

void t_pull_take_back(struct t_pull *t)
{
    memcpy(t->borrowed, t->all, sizeof t->borrowed);
}

static size_t borrow(struct t_pull *t, struct dc_span *span)
{
    for (size_t i = 0; i < T_BUFFERS; i++) {
        if (!t->borrowed[i])
            continue;
        *span = (struct dc_span){.buf = t->borrowed[i], .cap = t->cap, .keep = t->keep};
        return i;
    }
    fail_msg("the source keeps more buffers than it may");
    return 0;
}

static void take(struct t_pull *t, const struct dc_span *span)
{
    assert_true(span->off + span->len <= t->out_cap);
    if (span->kind == DC_SPAN_ZERO) {
        t->zeros += span->len;
        memset(t->out + span->off, 0, span->len);
    } else {
        memcpy(t->out + span->off, span->buf, span->len);
    }
    t->bytes += span->len;
    t->last_off = span->off;
    t->last_len = span->len;
    t->spans++;
    t->shorts += span->len < span->cap;
}

enum dc_pull t_pull_one(struct t_pull *t)
{
    uint64_t end = dc_clock_ns() + 60 * DC_NS_PER_S;

    for (;;) {
        struct dc_span span;
        size_t i = borrow(t, &span);
        unsigned wakes = t->wakes;
        enum dc_pull got = dc_stage_pull(&t->src->st, &span, &t->err);

        t->borrowed[i] = span.buf; /* another one, the same, or none */
        if (got == DC_PULL_SPAN)
            take(t, &span);
        if (got != DC_PULL_WAIT) {
            if (got == DC_PULL_END)
                t_pull_take_back(t);
            return got;
        }
        if (!span.buf)
            continue;
        while (t->wakes == wakes) {
            struct dc_err err = {0};

            assert_true(dc_clock_ns() < end);
            assert_int_equal(dc_loop_step(t->loop, 1000, &err), 0);
        }
    }
}

void t_pull_all(struct t_pull *t, enum dc_err_kind want)
{
    enum dc_pull got;

    do
        got = t_pull_one(t);
    while (got == DC_PULL_SPAN);
    if (t->err.kind != want)
        print_message("ended with %s: %s\n", dc_err_name(t->err.kind), t->err.msg);
    assert_int_equal(t->err.kind, want);
    assert_int_equal(got, want == DC_OK ? DC_PULL_END : DC_PULL_FAIL);
}

void t_pull_seek(struct t_pull *t, uint64_t off, uint64_t len)
{
    if (dc_stage_seek(&t->src->st, off, len, &t->err) != 0)
        fail_msg("seek: %s", t->err.msg);
    t_pull_take_back(t);
    t->bytes = t->zeros = t->spans = t->shorts = 0;
}

void t_pull_close(struct t_pull *t)
{
    if (t->src)
        dc_stage_close(&t->src->st);
    dc_loop_free(t->loop);
    close(t->empty);
    for (size_t i = 0; i < T_BUFFERS; i++)
        free(t->all[i]);
    free(t->out);
    *t = (struct t_pull){0};
}
