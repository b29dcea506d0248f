// SPDX-License-Identifier: Apache-2.0
/*
 * unit/sink/test_sink_ahead.c - an idle target is flushed early. Each test's state is its
 * engine.
 */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "decant/cleanup.h"
#include "lib/test.h"
#include "sink/write_buffers.h"
#include "sink_fixture.h"

#define DUE (EARLY_FLUSH_BYTES / SLOT)

static uint64_t now_ns = 1;

uint64_t __wrap_dc_clock_ns(void);
uint64_t __wrap_dc_clock_ns(void)
{
    return now_ns;
}

static void open_place(struct place *p, void **state)
{
    place_open(p, *(enum dc_engine *)*state, true);
}

/* Writes n buffers. The source takes idle_ns for each, and the write takes busy_ns. */
static void write_slots(struct dc_sink *k, unsigned n, uint64_t idle_ns, uint64_t busy_ns)
{
    for (unsigned i = 0; i < n; i++) {
        now_ns += idle_ns;
        put(k, DC_SPAN_DATA, 0, SLOT);
        now_ns += busy_ns;
        assert_int_equal(settle(k).kind, DC_OK);
    }
}

static bool flushes_ahead(struct dc_sink *k)
{
    unsigned before = k->in_flight;

    dc_sink_flush_ahead(k);
    return k->in_flight > before;
}

static enum dc_engine uring = DC_ENGINE_URING, threads = DC_ENGINE_THREADS;

/* Defines a test that runs once with each engine, to which *state points. */
#define TEST_EACH_ENGINE(name)                           \
    static void name(void **state);                      \
    ADD_TEST(cmocka_unit_test_prestate(name, &uring));   \
    ADD_TEST(cmocka_unit_test_prestate(name, &threads)); \
    static void name(void **state)

TEST_EACH_ENGINE(writes_continue_during_an_early_flush)
{
    struct place p;

    open_place(&p, state);
    write_slots(p.sink, DUE - 1, 9, 1);
    assert_false(flushes_ahead(p.sink));
    write_slots(p.sink, 1, 9, 1);
    assert_true(flushes_ahead(p.sink));
    assert_false(flushes_ahead(p.sink));
    for (unsigned i = 1; i <= 4; i++) /* all its buffers */
        put(p.sink, DC_SPAN_DATA, (uint64_t)i * SLOT, SLOT);
    assert_int_equal(settle(p.sink).kind, DC_OK);
    assert_int_equal(p.sink->durable, 0);
    assert_false(flushes_ahead(p.sink));
    flush(p.sink);
    check(&p, 0, 5 * SLOT, 'd');
    place_close(&p);
}

TEST_EACH_ENGINE(a_busy_target_is_left_alone)
{
    struct place p;

    open_place(&p, state);
    write_slots(p.sink, DUE, 1, 3);
    assert_false(flushes_ahead(p.sink));
    flush(p.sink); /* what was before does not count */
    write_slots(p.sink, DUE, 1, 1);
    assert_true(flushes_ahead(p.sink));
    place_close(&p); /* with that in flight */
}

/* A second flush would succeed, and hide what the first has lost. */
TEST_EACH_ENGINE(failed_early_flush_ends_the_fill)
{
    dc_autoclose int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    struct dc_err err = {0};
    struct place p;

    open_place(&p, state);
    write_slots(p.sink, DUE, 9, 1);
    dc_autoclose int file = dup(p.target.fd);
    assert_int_equal(dup2(null, p.target.fd), p.target.fd); /* which cannot be flushed */
    assert_true(flushes_ahead(p.sink));
    const struct dc_err failed = settle(p.sink);
    assert_non_null(strstr(failed.msg, "flush the target"));
    assert_int_equal(dup2(file, p.target.fd), p.target.fd);
    assert_int_equal(sync_wait(p.sink, &err), DC_SYNC_FAIL);
    assert_int_equal(p.sink->durable, 0);
    place_close(&p);
}
