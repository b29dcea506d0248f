// SPDX-License-Identifier: Apache-2.0
/*
 * unit/sink/test_sink_shared.c - sinks that write from another sink's buffers, and when those
 * become free. Each test's state is its engine.
 */
#include <errno.h>
#include <fcntl.h>
#include <liburing.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "sink_fixture.h"

enum { GUESTS = 2, ALL = GUESTS + 1 };

static struct {
    bool submit_fails; /* submitting to the ring fails */
    bool no_ranges;    /* zeros have to be written            */
} kernel;

int __real_io_uring_submit(struct io_uring *ring);
int __wrap_io_uring_submit(struct io_uring *ring);
int __real_fallocate(int fd, int mode, off_t off, off_t len);
int __wrap_fallocate(int fd, int mode, off_t off, off_t len);

int __wrap_io_uring_submit(struct io_uring *ring)
{
    if (kernel.submit_fails)
        return -ENXIO;
    for (unsigned i = ring->sq.sqe_head; kernel.no_ranges && i != ring->sq.sqe_tail; i++) {
        struct io_uring_sqe *sqe = &ring->sq.sqes[i & ring->sq.ring_mask];

        if (sqe->opcode == IORING_OP_FALLOCATE)
            sqe->len = 1u << 30; /* a mode that no kernel knows */
    }
    return __real_io_uring_submit(ring);
}

int __wrap_fallocate(int fd, int mode, off_t off, off_t len)
{
    if (!kernel.no_ranges)
        return __real_fallocate(fd, mode, off, len);
    errno = EOPNOTSUPP;
    return -1;
}

/* The first is the owner; it has one buffer. */
struct scene {
    struct place p[ALL];
};

static enum dc_engine engine_of(void **state)
{
    enum dc_engine engine = *(const enum dc_engine *)*state;

    require_engine(engine);
    return engine;
}

static void guest_open(struct scene *s, unsigned i, enum dc_engine engine)
{
    const struct dc_sink_options options = {.engine = engine,
                                            .slots = 4,
                                            .slot_bytes = SLOT,
                                            .min_block = BLOCK,
                                            .buffer_owner = s->p[0].sink};
    struct dc_err err = {0};

    assert_int_equal(dc_sink_open(&s->p[i].target, &options, &s->p[i].sink, &err), 0);
}

static void scene_open(struct scene *s, enum dc_engine engine)
{
    const struct dc_sink_options options = {.engine = engine, .slots = 1, .slot_bytes = SLOT};
    struct dc_err err = {0};

    require_engine(engine);
    kernel.submit_fails = kernel.no_ranges = false;
    for (unsigned i = 0; i < ALL; i++)
        place_file(&s->p[i], false);
    assert_int_equal(dc_sink_open(&s->p[0].target, &options, &s->p[0].sink, &err), 0);
    for (unsigned i = 1; i < ALL; i++)
        guest_open(s, i, engine);
}

static void scene_close(struct scene *s)
{
    for (unsigned i = ALL; i-- > 0;)
        place_close(&s->p[i]);
}

/* Puts the same buffer into all sinks, without submitting. */
static void put_all(struct scene *s, char fill, uint64_t off)
{
    struct dc_span span = {.kind = DC_SPAN_DATA};
    struct dc_err err = {0};

    assert_true(dc_sink_borrow(s->p[0].sink, &span));
    memset(span.buf, fill, span.cap);
    span.off = off;
    span.len = SLOT;
    for (unsigned i = 0; i < ALL; i++) {
        struct dc_span copy = span;
        assert_int_equal(dc_sink_put(s->p[i].sink, &copy, &err), 0);
    }
}

static bool is_free(const struct scene *s)
{
    struct dc_span span = {0};
    bool borrowed = dc_sink_borrow(s->p[0].sink, &span);

    if (borrowed)
        dc_sink_give_back(s->p[0].sink, &span);
    return borrowed;
}

static enum dc_engine uring = DC_ENGINE_URING, threads = DC_ENGINE_THREADS;

/* Defines a test that runs once with each engine, to which *state points. */
#define TEST_EACH_ENGINE(name)                           \
    static void name(void **state);                      \
    ADD_TEST(cmocka_unit_test_prestate(name, &uring));   \
    ADD_TEST(cmocka_unit_test_prestate(name, &threads)); \
    static void name(void **state)

TEST_EACH_ENGINE(shared_buffer_is_free_after_the_last_write)
{
    static const unsigned orders[][ALL] = {{0, 1, 2}, {0, 2, 1}, {1, 0, 2},
                                           {1, 2, 0}, {2, 0, 1}, {2, 1, 0}};
    struct scene s;

    scene_open(&s, engine_of(state));
    for (unsigned o = 0; o < DC_LEN(orders); o++) {
        put_all(&s, (char)('a' + o), o * SLOT);
        for (unsigned i = 0; i < ALL; i++) {
            assert_false(is_free(&s));
            assert_int_equal(settle(s.p[orders[o][i]].sink).kind, DC_OK);
        }
        assert_true(is_free(&s));
    }
    for (unsigned i = 0; i < ALL; i++) {
        assert_int_equal(s.p[i].sink->written, DC_LEN(orders) * SLOT);
        flush(s.p[i].sink);
        for (unsigned o = 0; o < DC_LEN(orders); o++)
            check(&s.p[i], o * SLOT, SLOT, (char)('a' + o));
    }
    scene_close(&s);
}

/* Whichever sink fails, the others write their data, and the buffer is released. */
static void one_fails(enum dc_engine engine, unsigned which)
{
    struct scene s;

    scene_open(&s, engine);
    int null = open("/dev/null", O_RDONLY | O_CLOEXEC); /* cannot be written */
    assert_int_equal(dup2(null, s.p[which].target.fd), s.p[which].target.fd);
    close(null);
    put_all(&s, 'x', 0);
    for (unsigned i = 0; i < ALL; i++)
        assert_int_equal(settle(s.p[i].sink).kind, i == which ? DC_DEVICE : DC_OK);
    assert_true(is_free(&s));
    for (unsigned i = 0; i < ALL; i++) {
        if (i != which)
            check(&s.p[i], 0, SLOT, 'x');
    }
    scene_close(&s);
}

TEST_EACH_ENGINE(failed_sink_releases_the_shared_buffer)
{
    for (unsigned i = 0; i < ALL; i++)
        one_fails(engine_of(state), i);
}

TEST_EACH_ENGINE(closed_sink_releases_the_shared_buffer)
{
    struct scene s;

    scene_open(&s, engine_of(state));
    put_all(&s, 'x', 0);
    assert_int_equal(settle(s.p[0].sink).kind, DC_OK);
    assert_int_equal(settle(s.p[1].sink).kind, DC_OK);
    assert_false(is_free(&s));
    dc_sink_close(dc_steal(s.p[2].sink));
    assert_true(is_free(&s));
    check(&s.p[1], 0, SLOT, 'x');
    scene_close(&s);
}

TEST(failed_submit_holds_the_buffer_until_close)
{
    struct dc_err err = {0};
    struct scene s;

    scene_open(&s, DC_ENGINE_URING);
    put_all(&s, 'x', 0);
    assert_int_equal(settle(s.p[0].sink).kind, DC_OK);
    assert_int_equal(settle(s.p[1].sink).kind, DC_OK);
    kernel.submit_fails = true;
    assert_int_equal(dc_sink_submit(s.p[2].sink, &err), -1);
    kernel.submit_fails = false;
    assert_int_equal(s.p[2].sink->in_flight, 0);
    assert_false(is_free(&s));
    dc_sink_close(dc_steal(s.p[2].sink));
    assert_true(is_free(&s));
    scene_close(&s);
}

/* Zeros need none of the owner's buffers, however they are written. */
static void zeros(enum dc_engine engine, bool written)
{
    struct dc_span span = {.kind = DC_SPAN_ZERO, .off = SLOT, .len = 3 * SLOT};
    struct dc_err err = {0};
    struct scene s;

    scene_open(&s, engine);
    kernel.no_ranges = written;
    put_all(&s, 'x', 0);
    assert_int_equal(dc_sink_put(s.p[1].sink, &span, &err), 0);
    for (unsigned i = 0; i < ALL; i++)
        assert_int_equal(settle(s.p[i].sink).kind, DC_OK);
    assert_true(is_free(&s));
    check(&s.p[1], 0, SLOT, 'x');
    check(&s.p[1], SLOT, 3 * SLOT, 0);
    check(&s.p[1], 4 * SLOT, SLOT, (char)0xa5);
    check(&s.p[2], SLOT, SLOT, (char)0xa5);
    scene_close(&s);
}

TEST_EACH_ENGINE(zeros_reach_all_sharing_sinks)
{
    zeros(engine_of(state), false);
    zeros(engine_of(state), true);
}

TEST_EACH_ENGINE(nothing_is_written_past_the_end_of_a_target)
{
    const struct dc_sink_options options = {
        .engine = engine_of(state), .slots = 1, .slot_bytes = SLOT, .min_block = BLOCK};
    struct dc_span span = {0};
    struct dc_err err = {0};
    struct place p;

    place_file(&p, false);
    p.target.block = 512;
    p.target.size = SLOT + 512;
    assert_int_equal(dc_sink_open(&p.target, &options, &p.sink, &err), 0);
    assert_int_equal(p.sink->block, BLOCK);
    assert_int_equal(p.sink->size, SLOT + BLOCK);
    assert_true(dc_sink_borrow(p.sink, &span));
    memset(span.buf, 'e', span.cap);
    span.off = SLOT;
    span.len = BLOCK;
    assert_int_equal(dc_sink_put(p.sink, &span, &err), 0);
    assert_int_equal(settle(p.sink).kind, DC_OK);
    assert_int_equal(p.sink->submitted, 512);
    assert_int_equal(p.sink->written, 512);
    check(&p, SLOT, 512, 'e');
    check(&p, SLOT + 512, BLOCK - 512, (char)0xa5);
    place_close(&p);
}
