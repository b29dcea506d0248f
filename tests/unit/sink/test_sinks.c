// SPDX-License-Identifier: Apache-2.0
/*
 * unit/sink/test_sinks.c - every engine on files and devices, with failing system calls. Each
 * test's state is its engine.
 */
#include <errno.h>
#include <fcntl.h>
#include <liburing.h>
#include <linux/loop.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "decant/err.h"
#include "decant/fill.h"
#include "decant/sink.h"
#include "decant/stage.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "sink/sinks.h"
#include "sink/target.h"
#include "sink_fixture.h"

/*
 * Faults of the wrapped system calls. The sink's threads read them, so set them only while it
 * is idle.
 */
static struct {
    bool ranges;   /* fallocate fails in every mode */
    int refusal;   /* the errno of that failure */
    int asked;     /* number of refused calls */
    bool half;     /* each write covers only half, down to one block */
    int interrupt; /* so many writes are interrupted first      */
} kernel;

int __real_io_uring_submit(struct io_uring *ring);
int __wrap_io_uring_submit(struct io_uring *ring);
int __real_fallocate(int fd, int mode, off_t off, off_t len);
int __wrap_fallocate(int fd, int mode, off_t off, off_t len);
ssize_t __real_pwrite(int fd, const void *buf, size_t len, off_t off);
ssize_t __wrap_pwrite(int fd, const void *buf, size_t len, off_t off);

/*
 * Makes a zeroing request fail: an unknown mode gives EOPNOTSUPP, and a negative offset EINVAL.
 */
static void sqe_spoil(struct io_uring_sqe *sqe)
{
    if (kernel.ranges && sqe->opcode == IORING_OP_FALLOCATE) {
        __atomic_add_fetch(&kernel.asked, 1, __ATOMIC_RELAXED);
        if (kernel.refusal == EINVAL)
            sqe->off = (uint64_t)-4096;
        else
            sqe->len = 1u << 30;
    }
    bool write = sqe->opcode == IORING_OP_WRITE || sqe->opcode == IORING_OP_WRITE_FIXED;
    if (write && kernel.half && sqe->len > BLOCK)
        sqe->len = sqe->len / 2 / BLOCK * BLOCK;
}

int __wrap_io_uring_submit(struct io_uring *ring)
{
    for (unsigned i = ring->sq.sqe_head; i != ring->sq.sqe_tail; i++)
        sqe_spoil(&ring->sq.sqes[i & ring->sq.ring_mask]);
    return __real_io_uring_submit(ring);
}

int __wrap_fallocate(int fd, int mode, off_t off, off_t len)
{
    if (!kernel.ranges)
        return __real_fallocate(fd, mode, off, len);
    __atomic_add_fetch(&kernel.asked, 1, __ATOMIC_RELAXED);
    errno = kernel.refusal;
    return -1;
}

ssize_t __wrap_pwrite(int fd, const void *buf, size_t len, off_t off)
{
    if (__atomic_fetch_sub(&kernel.interrupt, 1, __ATOMIC_RELAXED) > 0) {
        errno = EINTR;
        return -1;
    }
    return __real_pwrite(fd, buf, kernel.half && len > BLOCK ? len / 2 / BLOCK * BLOCK : len,
                         off);
}

static int kernel_obeys(void **state)
{
    (void)state;
    memset(&kernel, 0, sizeof kernel);
    return 0;
}

static enum dc_engine engine_of(void **state)
{
    enum dc_engine engine = *(const enum dc_engine *)*state;

    require_engine(engine);
    return engine;
}

static enum dc_engine uring = DC_ENGINE_URING, threads = DC_ENGINE_THREADS;

/* Defines a test that runs once with each engine, to which *state points. */
#define TEST_EACH_ENGINE(name)                                         \
    static void name(void **state);                                    \
    ADD_TEST({#name ": uring", name, NULL, kernel_obeys, &uring});     \
    ADD_TEST({#name ": threads", name, NULL, kernel_obeys, &threads}); \
    static void name(void **state)

TEST_EACH_ENGINE(data_and_zeros_reach_the_target)
{
    struct place p;
    struct dc_err err;

    place_open(&p, engine_of(state), false);
    put(p.sink, DC_SPAN_DATA, 0, SLOT);
    put(p.sink, DC_SPAN_ZERO, SLOT, 7 * SLOT + BLOCK); /* longer than a buffer */
    put(p.sink, DC_SPAN_DATA, 9 * SLOT, BLOCK);
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_OK);
    flush(p.sink);
    assert_int_equal(p.sink->written, 8 * SLOT + 2 * BLOCK);
    check(&p, 0, SLOT, 'd');
    check(&p, SLOT, 7 * SLOT + BLOCK, 0);
    check(&p, 8 * SLOT + BLOCK, SLOT - BLOCK, (char)0xa5); /* untouched */
    check(&p, 9 * SLOT, BLOCK, 'd');
    assert_int_equal(dc_target_finish_file(&p.target, p.path, 9 * SLOT + 5, &err), 0);
    struct stat st;
    assert_int_equal(stat(p.path, &st), 0);
    assert_int_equal(st.st_size, 9 * SLOT + 5);
    place_close(&p);
}

TEST_EACH_ENGINE(buffers_are_reused_for_many_writes)
{
    struct place p;
    struct dc_err err;

    place_open(&p, engine_of(state), false);
    for (uint64_t i = 0; i < PLACE_SLOTS; i += 4) {
        for (uint64_t j = i; j < i + 4; j++)
            put(p.sink, DC_SPAN_DATA, j * SLOT, SLOT);
        err = settle(p.sink);
        assert_int_equal(err.kind, DC_OK);
        if (i % 8 == 0)
            flush(p.sink);
    }
    flush(p.sink);
    check(&p, 0, PLACE_SLOTS * SLOT, 'd');
    place_close(&p);
}

TEST_EACH_ENGINE(zeros_of_a_new_file_cost_nothing)
{
    struct place p;

    place_open(&p, engine_of(state), true);
    put(p.sink, DC_SPAN_ZERO, 0, 8 * SLOT);
    assert_int_equal(p.sink->in_flight, 0);
    assert_int_equal(p.sink->written, 8 * SLOT);
    place_close(&p);
}

/*
 * The zeros are then written from buffers that have held data. A target without support is
 * asked only once, but one that rejects a single range is asked again.
 */
TEST_EACH_ENGINE(zeros_where_no_range_can_be_zeroed)
{
    static const int refusals[] = {EOPNOTSUPP, EINVAL};

    for (size_t i = 0; i < DC_LEN(refusals); i++) {
        struct place p;
        struct dc_err err;

        place_open(&p, engine_of(state), false);
        kernel.ranges = true;
        kernel.refusal = refusals[i];
        kernel.asked = 0;
        put(p.sink, DC_SPAN_ZERO, SLOT, 5 * SLOT + BLOCK);
        err = settle(p.sink);
        assert_int_equal(err.kind, DC_OK);
        assert_int_equal(kernel.asked, 2);
        put(p.sink, DC_SPAN_ZERO, 8 * SLOT, BLOCK);
        err = settle(p.sink);
        assert_int_equal(err.kind, DC_OK);
        assert_int_equal(kernel.asked, refusals[i] == EINVAL ? 4 : 2);
        check(&p, 0, SLOT, (char)0xa5);
        check(&p, SLOT, 5 * SLOT + BLOCK, 0);
        check(&p, 6 * SLOT + BLOCK, 2 * SLOT - BLOCK, (char)0xa5);
        check(&p, 8 * SLOT, BLOCK, 0);
        check(&p, 8 * SLOT + BLOCK, SLOT, (char)0xa5);
        place_close(&p);
    }
}

TEST_EACH_ENGINE(short_writes_are_continued)
{
    struct place p;
    struct dc_err err;

    place_open(&p, engine_of(state), false);
    kernel.half = true;
    kernel.interrupt = 3;
    kernel.ranges = true;
    kernel.refusal = ENOSYS;
    put(p.sink, DC_SPAN_DATA, 0, SLOT);
    put(p.sink, DC_SPAN_ZERO, SLOT, 3 * SLOT);
    put(p.sink, DC_SPAN_DATA, 4 * SLOT, SLOT - BLOCK);
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_OK);
    assert_int_equal(p.sink->written, 5 * SLOT - BLOCK);
    flush(p.sink);
    check(&p, 0, SLOT, 'd');
    check(&p, SLOT, 3 * SLOT, 0);
    check(&p, 4 * SLOT, SLOT - BLOCK, 'd');
    check(&p, 5 * SLOT - BLOCK, SLOT, (char)0xa5);
    place_close(&p);
}

TEST_EACH_ENGINE(buffers_and_offsets_are_limited)
{
    struct place p;
    struct dc_span span[5] = {0};
    struct dc_err err = {0};

    place_open(&p, engine_of(state), true);
    for (size_t i = 0; i < 4; i++)
        assert_true(dc_sink_borrow(p.sink, &span[i]));
    assert_false(dc_sink_borrow(p.sink, &span[4]));
    dc_sink_give_back(p.sink, &span[2]);
    assert_true(dc_sink_borrow(p.sink, &span[4]));
    assert_ptr_equal(span[4].buf, span[2].buf);
    span[4].kind = DC_SPAN_DATA;
    span[4].off = PLACE_SLOTS * SLOT;
    span[4].len = BLOCK;
    assert_int_equal(dc_sink_put(p.sink, &span[4], &err), -1); /* behind the end */
    assert_int_equal(err.kind, DC_NO_SPACE);
    place_close(&p);
}

/*
 * Stages keep some buffers while others circulate, and return them in any order with a smaller
 * capacity.
 */
TEST_EACH_ENGINE(kept_buffers_come_back_later)
{
    struct place p;
    struct dc_span kept[3] = {0};
    struct dc_err err = {0};

    place_open(&p, engine_of(state), false);
    for (size_t i = 0; i < 3; i++) {
        assert_true(dc_sink_borrow(p.sink, &kept[i]));
        memset(kept[i].buf, 'd', SLOT);
    }
    for (uint64_t i = 3; i < 6; i++) {
        put(p.sink, DC_SPAN_DATA, i * SLOT, SLOT); /* the one that is left */
        err = settle(p.sink);
        assert_int_equal(err.kind, DC_OK);
    }
    for (uint64_t i = 3; i-- > 0;) {
        kept[i].kind = DC_SPAN_DATA;
        kept[i].off = i * SLOT;
        kept[i].len = kept[i].cap = SLOT - BLOCK;
        assert_int_equal(dc_sink_put(p.sink, &kept[i], &err), 0);
    }
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_OK);
    for (uint64_t i = 0; i < 3; i++) {
        check(&p, i * SLOT, SLOT - BLOCK, 'd');
        check(&p, (i + 1) * SLOT - BLOCK, BLOCK, (char)0xa5);
    }
    check(&p, 3 * SLOT, 3 * SLOT, 'd');
    place_close(&p);
}

TEST_EACH_ENGINE(all_buffers_in_the_kernel_at_once)
{
    const struct dc_sink_options options = {
        .engine = engine_of(state), .slots = 64, .slot_bytes = BLOCK};
    struct place p;
    struct dc_err err = {0};

    place_file(&p, false);
    assert_int_equal(dc_sink_open(&p.target, &options, &p.sink, &err), 0);
    for (uint64_t i = 0; i < 64; i++)
        put(p.sink, DC_SPAN_DATA, i * BLOCK, BLOCK);
    assert_int_equal(p.sink->in_flight, 64);
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_OK);
    flush(p.sink);
    check(&p, 0, 64 * BLOCK, 'd');
    place_close(&p);
}

TEST_EACH_ENGINE(failed_writes_return_all_buffers)
{
    struct place p;
    struct dc_err err;

    place_open(&p, engine_of(state), true);
    dc_autoclose int read_only = open(p.path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(dup2(read_only, p.target.fd), p.target.fd);
    for (uint64_t i = 0; i < 4; i++)
        put(p.sink, DC_SPAN_DATA, i * SLOT, SLOT);
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_int_equal(err.sys, EBADF);
    assert_int_equal(p.sink->in_flight, 0);
    assert_int_equal(p.sink->written, 0);
    dc_err_clear(&err);
    assert_int_equal(dc_sink_sync(p.sink, &err), DC_SYNC_FAIL); /* nothing becomes durable */
    struct dc_span span = {0};
    for (size_t i = 0; i < 4; i++)
        assert_true(dc_sink_borrow(p.sink, &span)); /* every buffer is free again */
    place_close(&p);
}

/* The kernel reports ENOSPC, but a larger volume would not help. */
TEST_EACH_ENGINE(a_device_that_shrinks_has_gone)
{
    const struct dc_sink_options options = {
        .engine = engine_of(state), .slots = 4, .slot_bytes = SLOT};
    struct place p;
    struct t_device d;
    struct loop_info64 less = {0};
    struct dc_err err = {0};

    if (!t_device_open(&d, 16 * SLOT, 512))
        skip_without("a loop device");
    assert_int_equal(dc_target_open_device(d.path, &p.target, &err), 0);
    assert_int_equal(dc_sink_open(&p.target, &options, &p.sink, &err), 0);
    put(p.sink, DC_SPAN_DATA, 8 * SLOT, SLOT);
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_OK);
    assert_int_equal(ioctl(d.fd, LOOP_GET_STATUS64, &less), 0);
    less.lo_sizelimit = 8 * SLOT;
    assert_int_equal(ioctl(d.fd, LOOP_SET_STATUS64, &less), 0);
    put(p.sink, DC_SPAN_DATA, 8 * SLOT, SLOT);
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_int_equal(err.sys, ENODEV);
    dc_sink_close(p.sink);
    dc_target_close(&p.target);
    t_device_close(&d);
}

TEST_EACH_ENGINE(data_and_zeros_overwrite_old_content)
{
    static const unsigned blocks[] = {512, 4096};

    for (size_t i = 0; i < DC_LEN(blocks); i++) {
        const struct dc_sink_options options = {
            .engine = engine_of(state), .slots = 4, .slot_bytes = SLOT};
        const uint64_t block = blocks[i], data = SLOT + block, zeros = 3 * SLOT + 5 * block;
        struct place p;
        struct t_device d;
        struct dc_err err = {0};
        char *want = calloc(1, 16 * SLOT);

        if (!t_device_open(&d, 16 * SLOT, blocks[i])) {
            free(want);
            skip_without("a loop device");
        }
        assert_int_equal(dc_target_open_device(d.path, &p.target, &err), 0);
        assert_int_equal(p.target.block, block);
        assert_int_equal(dc_sink_open(&p.target, &options, &p.sink, &err), 0);
        put(p.sink, DC_SPAN_DATA, 0, SLOT);
        put(p.sink, DC_SPAN_DATA, SLOT, block);
        put(p.sink, DC_SPAN_ZERO, data, zeros);
        put(p.sink, DC_SPAN_DATA, data + zeros, block);
        err = settle(p.sink);
        assert_int_equal(err.kind, DC_OK);
        kernel.ranges = true; /* the tail is written */
        kernel.refusal = EOPNOTSUPP;
        put(p.sink, DC_SPAN_ZERO, data + zeros + block, 16 * SLOT - data - zeros - block);
        err = settle(p.sink);
        assert_int_equal(err.kind, DC_OK);
        kernel.ranges = false;
        flush(p.sink);
        assert_int_equal(p.sink->durable, 16 * SLOT);
        dc_sink_close(p.sink);
        dc_target_close(&p.target);
        memset(want, 'd', data);
        memset(want + data + zeros, 'd', block);
        assert_true(t_same(d.path, want, 16 * SLOT, 16 * SLOT));
        t_device_close(&d);
        free(want);
    }
}

TEST_EACH_ENGINE(failed_flush_makes_nothing_durable)
{
    struct place p;
    struct dc_err err;

    place_open(&p, engine_of(state), true);
    put(p.sink, DC_SPAN_DATA, 0, SLOT);
    err = settle(p.sink);
    assert_int_equal(err.kind, DC_OK);
    dc_autoclose int target = dup(p.target.fd);
    dc_autoclose int no_file = eventfd(0, EFD_CLOEXEC);
    assert_int_equal(dup2(no_file, p.target.fd), p.target.fd);
    assert_int_equal(sync_wait(p.sink, &err), DC_SYNC_FAIL);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_non_null(strstr(err.msg, "flush"));
    assert_int_equal(dup2(target, p.target.fd), p.target.fd);
    dc_err_clear(&err);
    assert_int_equal(sync_wait(p.sink, &err), DC_SYNC_FAIL);
    assert_int_equal(p.sink->written, SLOT);
    assert_int_equal(p.sink->durable, 0);
    place_close(&p);
}

TEST_EACH_ENGINE(sink_closes_with_writes_in_flight)
{
    struct place p;
    struct dc_err err = {0};

    place_open(&p, engine_of(state), true);
    for (uint64_t i = 0; i < 3; i++)
        put(p.sink, DC_SPAN_DATA, i * SLOT, SLOT);
    assert_int_equal(dc_sink_submit(p.sink, &err), 0);
    put(p.sink, DC_SPAN_DATA, 3 * SLOT, SLOT); /* and one that was never submitted */
    place_close(&p);
}

TEST_EACH_ENGINE(closes_with_a_flush_in_flight)
{
    struct place p;
    struct dc_err err = {0};

    place_open(&p, engine_of(state), true);
    assert_int_equal(dc_sink_sync(p.sink, &err), DC_SYNC_WAIT);
    place_close(&p);
}
