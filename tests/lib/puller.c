// SPDX-License-Identifier: Apache-2.0
/* lib/puller.c - see puller.h. */
#include "lib/puller.h"

#include <assert.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/time/clock.h"

enum { GUARD = 32, POISON = 0xee, PATIENCE_MS = 60000 };

struct t_pool {
    size_t cap;
    unsigned n, n_free, n_kept;
    char **free, **kept; /* `kept` is sorted oldest first. */
};

static void record_wakeup(void *arg)
{
    ((struct t_ears *)arg)->woken = true;
}

void t_ears_open(struct t_ears *e)
{
    struct dc_err err = {0};

    *e = (struct t_ears){0};
    assert_int_equal(dc_loop_new(&e->loop, &err), 0);
}

void t_ears_close(struct t_ears *e)
{
    dc_loop_free(e->loop);
}

struct dc_waker t_ears_waker(struct t_ears *e)
{
    return (struct dc_waker){record_wakeup, e};
}

static void ears_wait(struct t_ears *e)
{
    uint64_t until = dc_clock_ns() + PATIENCE_MS * DC_NS_PER_MS;
    struct dc_err err = {0};

    while (!e->woken) {
        assert_int_equal(dc_loop_step(e->loop, 100, &err), 0);
        if (dc_clock_ns() > until)
            fail_msg("a stage answered WAIT and nobody was woken");
    }
    e->woken = false;
}

static struct t_pool *pool_new(unsigned n, size_t cap)
{
    struct t_pool *p = calloc(1, sizeof *p);

    assert(p);
    *p = (struct t_pool){.cap = cap,
                         .n = n,
                         .free = calloc(n, sizeof(char *)),
                         .kept = calloc(n, sizeof(char *))};
    for (unsigned i = 0; i < n; i++) {
        p->free[p->n_free++] = malloc(cap + GUARD);
        memset(p->free[i], POISON, cap + GUARD);
    }
    return p;
}

static void is_poison(const char *p, size_t len)
{
    assert(p);
    assert_true((unsigned char)p[0] == POISON && memcmp(p, p + 1, len - 1) == 0);
}

/* Checks that free buffers are untouched, and that nothing was written past `back`. */
static void pool_check(const struct t_pool *p, const char *back)
{
    for (unsigned i = 0; i < p->n_free; i++) {
        if (p->free[i] != back)
            is_poison(p->free[i], p->cap + GUARD);
    }
    is_poison(back + p->cap, GUARD);
}

static void pool_keep(struct t_pool *p, unsigned keeps)
{
    assert_true(p->n_free > 0);
    p->kept[p->n_kept++] = p->free[--p->n_free];
    assert_true(p->n_kept <= keeps);
}

/* The stage returns either the buffer that it was given, or the oldest one that it kept. */
static void pool_swap(struct t_pool *p, const struct dc_span *span, unsigned keeps)
{
    char *borrowed = p->free[p->n_free - 1], *oldest = p->n_kept > 0 ? p->kept[0] : NULL;

    assert_int_equal(span->cap, p->cap);
    if (span->buf == borrowed)
        return;
    assert_ptr_equal(span->buf, oldest);
    memmove(p->kept, p->kept + 1, (p->n_kept - 1) * sizeof *p->kept);
    p->kept[p->n_kept - 1] = borrowed;
    p->free[p->n_free - 1] = oldest;
    assert_true(p->n_kept <= keeps);
}

static void append_span(struct t_pulled *ret, const struct dc_span *span)
{
    if (ret->spans++ == 0)
        ret->off = span->off;
    assert_int_equal(span->off, ret->off + ret->len);
    if (!ret->data || ret->room < ret->len + span->len) {
        ret->room = 2 * (ret->len + (size_t)span->len);
        ret->data = realloc(ret->data, ret->room);
    }
    if (span->kind == DC_SPAN_DATA)
        memcpy(ret->data + ret->len, span->buf, (size_t)span->len);
    else
        memset(ret->data + ret->len, 0, (size_t)span->len);
    ret->len += (size_t)span->len;
    ret->holes += span->kind == DC_SPAN_ZERO ? (size_t)span->len : 0;
}

void t_pull(struct dc_stage *top, const struct t_puller *how, struct t_pulled *ret)
{
    struct t_pool *p = pool_new((how->keep ? top->keeps : 0) + how->spare, how->cap);

    *ret = (struct t_pulled){.pool = p};
    for (;;) {
        char *borrowed = p->free[p->n_free - 1];
        struct dc_span span = {.buf = borrowed, .cap = p->cap, .keep = how->keep};

        assert(borrowed);
        memset(borrowed, POISON, p->cap);
        ret->last = dc_stage_pull(top, &span, &ret->err);
        if (ret->last == DC_PULL_END || ret->last == DC_PULL_FAIL) {
            assert_ptr_equal(span.buf, borrowed);
            return;
        }
        if (ret->last == DC_PULL_WAIT) {
            if (!span.buf)
                pool_keep(p, top->keeps);
            else if (how->ears)
                ears_wait(how->ears);
            else
                sched_yield();
            continue;
        }
        ret->moved += span.buf != borrowed;
        pool_swap(p, &span, top->keeps);
        append_span(ret, &span);
        pool_check(p, span.buf);
        memset(span.buf, POISON, p->cap);
        if (how->stop > 0 && ret->spans == how->stop)
            return;
    }
}

void t_pull_end(struct t_pulled *p)
{
    for (unsigned i = 0; i < p->pool->n_free; i++)
        free(p->pool->free[i]);
    for (unsigned i = 0; i < p->pool->n_kept; i++)
        free(p->pool->kept[i]);
    free(p->pool->free);
    free(p->pool->kept);
    free(p->pool);
    free(p->data);
}
