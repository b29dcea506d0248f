// SPDX-License-Identifier: Apache-2.0
/* unit/sink/test_readback.c - reading the target back, and reporting differences. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "sink/readback.h"
#include "sink_fixture.h"

enum { LEN = PLACE_SLOTS * SLOT };

/* Faults of the wrapped system calls. Set them before the threads start. */
static struct {
    int nth;                     /* the read that fails, counted from 1, or 0 for none */
    int read;                    /* the errno of that read */
    bool half;                   /* each read returns only half, down to one block */
    bool ends;                   /* the nth read returns end of file */
    int flush;                   /* errno of fdatasync */
    int no_map;                  /* errno of lseek */
    int no_threads;              /* 1: no thread can be created; 2: only one can */
    int reads, flushes, dropped; /* call counts */
} kernel;

ssize_t __real_pread(int fd, void *buf, size_t len, off_t off);
ssize_t __wrap_pread(int fd, void *buf, size_t len, off_t off);
off_t __real_lseek(int fd, off_t off, int whence);
off_t __wrap_lseek(int fd, off_t off, int whence);
int __real_fdatasync(int fd);
int __wrap_fdatasync(int fd);
int __real_posix_fadvise(int fd, off_t off, off_t len, int advice);
int __wrap_posix_fadvise(int fd, off_t off, off_t len, int advice);
int __real_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x);
int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x);

static int count(int *n)
{
    return __atomic_add_fetch(n, 1, __ATOMIC_RELAXED);
}

ssize_t __wrap_pread(int fd, void *buf, size_t len, off_t off)
{
    if (count(&kernel.reads) == kernel.nth) {
        errno = kernel.read;
        return kernel.ends ? 0 : -1;
    }
    return __real_pread(fd, buf, kernel.half && len > BLOCK ? len / 2 / BLOCK * BLOCK : len,
                        off);
}

off_t __wrap_lseek(int fd, off_t off, int whence)
{
    if (kernel.no_map == 0)
        return __real_lseek(fd, off, whence);
    errno = kernel.no_map;
    return -1;
}

int __wrap_fdatasync(int fd)
{
    (void)count(&kernel.flushes);
    if (kernel.flush == 0)
        return __real_fdatasync(fd);
    errno = kernel.flush;
    return -1;
}

int __wrap_posix_fadvise(int fd, off_t off, off_t len, int advice)
{
    (void)count(&kernel.dropped);
    return __real_posix_fadvise(fd, off, len, advice);
}

int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x)
{
    if (kernel.no_threads == 1)
        return EAGAIN;
    kernel.no_threads -= kernel.no_threads > 1;
    return __real_pthread_create(t, a, run, x);
}

struct bench {
    struct dc_loop *loop;
    struct place p;
    char *image; /* what has been written to p */
    struct dc_sum sum;
    struct dc_err err;
    bool done;
};

static int bench_open(void **state)
{
    struct bench *b = calloc(1, sizeof *b);
    struct dc_err err = {0};

    memset(&kernel, 0, sizeof kernel);
    assert_int_equal(dc_loop_new(&b->loop, &err), 0);
    place_file(&b->p, true);
    b->image = t_image_new(LEN, true);
    for (size_t at = 0; at < LEN; at += SLOT) { /* with holes */
        char *slot = aligned_alloc(BLOCK, SLOT);

        memcpy(slot, b->image + at, SLOT);
        if (!dc_all_zero(slot, SLOT))
            assert_int_equal(pwrite(b->p.target.fd, slot, SLOT, (off_t)at), SLOT);
        free(slot);
    }
    dc_sum_add(&b->sum, 0, b->image, LEN, BLOCK);
    *state = b;
    return 0;
}

static int bench_close(void **state)
{
    struct bench *b = *state;

    memset(&kernel, 0, sizeof kernel);
    place_close(&b->p);
    dc_loop_free(b->loop);
    free(b->image);
    free(b);
    return 0;
}

static void ended(void *arg, const struct dc_err *err)
{
    struct bench *b = arg;

    assert_false(b->done);
    b->done = true;
    b->err = *err;
}

static int start(struct bench *b, uint64_t bytes, struct dc_readback **ret)
{
    const struct dc_readback_events ev = {.done = ended, .arg = b};

    b->done = false;
    b->err = (struct dc_err){0};
    return dc_readback_start(b->loop, &b->p.target, bytes, DC_MIB, &b->sum, &ev, ret, &b->err);
}

static enum dc_err_kind run(struct bench *b, uint64_t bytes)
{
    struct dc_readback *rb = NULL;
    struct dc_err err = {0};

    if (start(b, bytes, &rb) != 0)
        return b->err.kind;
    while (!b->done)
        assert_int_equal(dc_loop_step(b->loop, 5000, &err), 0);
    return b->err.kind;
}

TEST_WITH(intact_data_passes, bench_open, bench_close)
{
    struct bench *b = *state;

    assert_int_equal(run(b, LEN), DC_OK);
    assert_int_equal(kernel.dropped, b->p.target.direct ? 0 : 1);
    kernel.half = true;
    assert_int_equal(run(b, LEN), DC_OK);
    kernel.half = false;
    assert_int_equal(run(b, 0), DC_DEVICE); /* the checksum covers more than was read */
    b->sum = (struct dc_sum){0};
    assert_int_equal(run(b, 0), DC_OK);
}

TEST_WITH(holes_are_not_read, bench_open, bench_close)
{
    struct bench *b = *state;
    int mapped;

    assert_int_equal(ftruncate(b->p.target.fd, (off_t)4 << 30), 0);
    b->p.target.size = (uint64_t)4 << 30;
    assert_int_equal(run(b, (uint64_t)4 << 30), DC_OK);
    mapped = kernel.reads;
    assert_int_equal(ftruncate(b->p.target.fd, LEN), 0);
    kernel.reads = 0;
    kernel.no_map = EINVAL; /* a file system that does not know where its holes are */
    assert_int_equal(run(b, LEN), DC_OK);
    assert_true(mapped <= PLACE_SLOTS); /* and not a few thousand */
    assert_true(kernel.reads > 0);
}

TEST_WITH(one_differing_byte_fails, bench_open, bench_close)
{
    struct bench *b = *state;
    char *block = aligned_alloc(BLOCK, BLOCK);

    assert_int_equal(pread(b->p.target.fd, block, BLOCK, 5 * SLOT), BLOCK);
    block[77] ^= 1;
    assert_int_equal(pwrite(b->p.target.fd, block, BLOCK, 5 * SLOT), BLOCK);
    free(block);
    assert_int_equal(run(b, LEN), DC_DEVICE);
    assert_non_null(strstr(b->err.msg, "differs"));
}

/* The file is not yet written to its end, is longer than the image, or was truncated. */
TEST_WITH(file_size_may_differ_unless_data_is_lost, bench_open, bench_close)
{
    struct bench *b = *state;
    const size_t odd = 3 * SLOT + BLOCK + 5;

    assert_int_equal(ftruncate(b->p.target.fd, 5 * SLOT), 0);
    b->sum = (struct dc_sum){0};
    dc_sum_add(&b->sum, 0, b->image, 5 * SLOT, BLOCK);
    assert_int_equal(run(b, LEN), DC_OK);
    b->sum = (struct dc_sum){0};
    dc_sum_add(&b->sum, 0, b->image, odd, BLOCK);
    assert_int_equal(run(b, odd), DC_OK); /* the rest of the block is not asked about */
    assert_int_equal(ftruncate(b->p.target.fd, odd), 0);
    assert_int_equal(run(b, odd), DC_OK);
    assert_int_equal(run(b, LEN), DC_OK);
    assert_int_equal(ftruncate(b->p.target.fd, odd - 1), 0);
    assert_int_equal(run(b, odd), DC_DEVICE);
}

TEST_WITH(page_cache_is_flushed_and_dropped_first, bench_open, bench_close)
{
    struct bench *b = *state;

    b->p.target.direct = false;
    assert_int_equal(fcntl(b->p.target.fd, F_SETFL, 0), 0);
    assert_int_equal(run(b, LEN), DC_OK);
    assert_int_equal(kernel.flushes, 1);
    assert_int_equal(kernel.dropped, 1);
    kernel.flush = EIO;
    assert_int_equal(run(b, LEN), DC_DEVICE);
    assert_int_equal(b->err.sys, EIO);
}

TEST_WITH(failed_reads_fail_and_interrupted_reads_are_retried, bench_open, bench_close)
{
    struct bench *b = *state;
    int n = 0;

    assert_int_equal(run(b, LEN), DC_OK);
    n = kernel.reads;
    assert_true(n > 2);
    for (int nth = 1; nth <= n; nth++) {
        kernel.reads = 0;
        kernel.nth = nth;
        kernel.read = EIO;
        assert_int_equal(run(b, LEN), DC_DEVICE);
        assert_int_equal(b->err.sys, EIO);
        kernel.reads = 0;
        kernel.read = EINTR;
        assert_int_equal(run(b, LEN), DC_OK);
    }
}

TEST_WITH(failure_to_start_a_thread_is_handled, bench_open, bench_close)
{
    struct bench *b = *state;

    kernel.no_threads = 1;
    assert_int_equal(run(b, LEN), DC_EXHAUSTED);
    kernel.no_threads = 2;
    assert_int_equal(run(b, LEN), DC_OK); /* one will do */
}

TEST_WITH(read_back_can_be_cancelled, bench_open, bench_close)
{
    struct bench *b = *state;
    struct dc_readback *rb = NULL;
    struct dc_err err = {0};

    assert_int_equal(start(b, LEN, &rb), 0);
    assert_true(dc_readback_bytes(rb) <= LEN);
    dc_readback_cancel(rb);
    assert_false(b->done); /* completion is reported from the loop */
    while (!b->done)
        assert_int_equal(dc_loop_step(b->loop, 5000, &err), 0);
    assert_int_equal(b->err.kind, DC_CANCELLED);
}

TEST_WITH(devices_of_both_block_sizes_are_verified, bench_open, bench_close)
{
    static const unsigned blocks[] = {512, 4096};
    struct bench *b = *state;

    dc_target_close(&b->p.target);
    for (size_t i = 0; i < DC_LEN(blocks); i++) {
        struct t_device d;
        struct dc_err err = {0};

        if (!t_device_open(&d, LEN, blocks[i]))
            skip_without("a loop device");
        assert_int_equal(pwrite(d.fd, b->image, LEN, 0), LEN);
        assert_int_equal(fsync(d.fd), 0);
        b->sum = (struct dc_sum){0};
        dc_sum_add(&b->sum, 0, b->image, LEN, blocks[i]);
        assert_int_equal(dc_target_open_device(d.path, &b->p.target, &err), 0);
        assert_int_equal(run(b, LEN), DC_OK);
        kernel.reads = 0; /* the device has become smaller */
        kernel.nth = 2;
        kernel.ends = true;
        assert_int_equal(run(b, LEN), DC_DEVICE);
        assert_non_null(strstr(b->err.msg, "ends"));
        kernel.ends = false;
        kernel.nth = 0;
        t_device_dirty(&d);
        assert_int_equal(run(b, LEN), DC_DEVICE);
        dc_target_close(&b->p.target);
        t_device_close(&d);
    }
}
