// SPDX-License-Identifier: Apache-2.0
/* unit/sink/test_target_copy.c - ranges that are copied from one target to another. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "lib/image.h"
#include "lib/test.h"
#include "net/loop.h"
#include "sink/target_copy.h"
#include "sink_fixture.h"

#define BYTES ((uint64_t)PLACE_SLOTS * SLOT)

static struct {
    _Atomic int fail_read, fail_write; /* this call fails; 0: none */
    int sys;
    _Atomic bool no_ranges, no_thread;
    _Atomic int nap_ms; /* each read takes so long */
    _Atomic int reads;
} kernel;

ssize_t __real_pread(int fd, void *buf, size_t len, off_t off);
ssize_t __wrap_pread(int fd, void *buf, size_t len, off_t off);
ssize_t __real_pwrite(int fd, const void *buf, size_t len, off_t off);
ssize_t __wrap_pwrite(int fd, const void *buf, size_t len, off_t off);
int __real_fallocate(int fd, int mode, off_t off, off_t len);
int __wrap_fallocate(int fd, int mode, off_t off, off_t len);
int __real_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *),
                          void *arg);
int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *),
                          void *arg);

ssize_t __wrap_pread(int fd, void *buf, size_t len, off_t off)
{
    kernel.reads++;
    if (kernel.nap_ms > 0)
        nanosleep(&(struct timespec){.tv_nsec = kernel.nap_ms * 1000000L}, NULL);
    if (kernel.fail_read > 0 && --kernel.fail_read == 0) {
        errno = kernel.sys;
        return -1;
    }
    return __real_pread(fd, buf, len, off);
}

ssize_t __wrap_pwrite(int fd, const void *buf, size_t len, off_t off)
{
    if (kernel.fail_write > 0 && --kernel.fail_write == 0) {
        errno = kernel.sys;
        return -1;
    }
    return __real_pwrite(fd, buf, len, off);
}

int __wrap_fallocate(int fd, int mode, off_t off, off_t len)
{
    if (!kernel.no_ranges)
        return __real_fallocate(fd, mode, off, len);
    errno = EOPNOTSUPP;
    return -1;
}

int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *),
                          void *arg)
{
    return kernel.no_thread ? EAGAIN : __real_pthread_create(t, a, run, arg);
}

struct scene {
    struct place from, to;
    struct dc_loop *loop;
    char *image;
    struct dc_target_copy_end end;
    bool ended;
};

static void scene_open(struct scene *s, uint64_t bytes)
{
    struct dc_err err = {0};

    *s = (struct scene){.image = t_image_new(BYTES, true)};
    memset(&kernel, 0, sizeof kernel);
    place_file(&s->from, true);
    place_file(&s->to, false);
    for (uint64_t off = 0; off < bytes; off += BLOCK) {
        char block[BLOCK] __attribute__((aligned(BLOCK)));

        memcpy(block, s->image + off, BLOCK);
        assert_int_equal(__real_pwrite(s->from.target.fd, block, BLOCK, (off_t)off), BLOCK);
    }
    assert_int_equal(dc_loop_new(&s->loop, &err), 0);
}

static void scene_close(struct scene *s)
{
    place_close(&s->from);
    place_close(&s->to);
    dc_loop_free(s->loop);
    free(s->image);
}

static void ended(void *arg, const struct dc_target_copy_end *end)
{
    struct scene *s = arg;

    assert_false(s->ended);
    s->end = *end;
    s->ended = true;
}

static void run(struct scene *s, const struct dc_target_copy_range *ranges, size_t n,
                bool cancel)
{
    const struct dc_target_copy_events ev = {ended, s};
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
    struct dc_target_copy *relay = NULL;
    struct dc_err err = {0};

    s->ended = false;
    assert_int_equal(dc_target_copy_start(s->loop, &s->from.target, &s->to.target, ranges, n,
                                          &ev, &relay, &err),
                     0);
    if (cancel)
        dc_target_copy_cancel(relay);
    while (!s->ended && dc_clock_ns() < until)
        assert_int_equal(dc_loop_step(s->loop, 1000, &err), 0);
    assert_true(s->ended);
}

static void holds(const struct scene *s, uint64_t off, uint64_t len, const char *want)
{
    dc_autoclose int fd = open(s->to.path, O_RDONLY | O_CLOEXEC);
    dc_autofree char *got = malloc(len);

    assert_int_equal(__real_pread(fd, got, len, (off_t)off), len);
    if (want)
        assert_memory_equal(got, want, len);
    for (uint64_t i = 0; !want && i < len; i++)
        assert_int_equal(got[i], (char)0xa5);
}

TEST(only_the_given_ranges_are_copied)
{
    static const struct dc_target_copy_range ranges[] = {
        {0, BLOCK}, {SLOT, 2 * SLOT}, {5 * SLOT, 7 * SLOT}, {15 * SLOT, SLOT}};
    struct scene s;

    scene_open(&s, BYTES);
    run(&s, ranges, DC_LEN(ranges), false);
    assert_int_equal(s.end.err.kind, DC_OK);
    for (unsigned i = 0; i < DC_LEN(ranges); i++) {
        uint64_t end = ranges[i].off + ranges[i].len;
        uint64_t next = i + 1 < DC_LEN(ranges) ? ranges[i + 1].off : BYTES;

        holds(&s, ranges[i].off, ranges[i].len, s.image + ranges[i].off);
        if (next > end)
            holds(&s, end, next - end, NULL);
    }
    scene_close(&s);
}

TEST(zeros_become_holes_where_possible)
{
    const struct dc_target_copy_range all = {0, BYTES};
    struct stat st;
    struct scene s;

    scene_open(&s, BYTES);
    memset(s.image, 0, BYTES);
    run(&s, &all, 1, false); /* this time of data */
    uint64_t zeros = s.end.zeros;
    assert_true(zeros > 0 && zeros < BYTES);
    assert_int_equal(stat(s.to.path, &st), 0);
    assert_true((uint64_t)st.st_blocks * 512 <= BYTES - zeros + SLOT);
    scene_close(&s);

    scene_open(&s, 0); /* an empty file: all of it reads as zeros */
    kernel.no_ranges = true;
    memset(s.image, 0, BYTES);
    run(&s, &all, 1, false);
    assert_int_equal(s.end.err.kind, DC_OK);
    assert_int_equal(s.end.zeros, BYTES);
    holds(&s, 0, BYTES, s.image);
    assert_int_equal(stat(s.to.path, &st), 0);
    assert_true((uint64_t)st.st_blocks * 512 >= BYTES);
    scene_close(&s);

    scene_open(&s, 5 * SLOT + BLOCK); /* `from` ends in the middle */
    memset(s.image + 5 * SLOT + BLOCK, 0, BYTES - 5 * SLOT - BLOCK);
    run(&s, &all, 1, false);
    assert_int_equal(s.end.err.kind, DC_OK);
    holds(&s, 0, BYTES, s.image);
    scene_close(&s);
}

TEST(failure_identifies_the_source_or_the_target)
{
    static const struct {
        const char *name;
        int read, write, sys;
        enum dc_err_kind want;
        bool from;
    } cases[] = {
        {.name = "the first read fails",
         .read = 1,
         .sys = EIO,
         .want = DC_DEVICE,
         .from = true},
        {.name = "the second read fails",
         .read = 2,
         .sys = EIO,
         .want = DC_DEVICE,
         .from = true},
        {.name = "a read is interrupted", .read = 1, .sys = EINTR, .want = DC_OK},
        {.name = "the first write fails", .write = 1, .sys = EIO, .want = DC_DEVICE},
        {.name = "the target fills up", .write = 2, .sys = ENOSPC, .want = DC_NO_SPACE},
        {.name = "a write is interrupted", .write = 1, .sys = EINTR, .want = DC_OK},
    };
    const struct dc_target_copy_range all = {0, BYTES};

    for (unsigned i = 0; i < DC_LEN(cases); i++) {
        struct scene s;

        print_message("%s\n", cases[i].name);
        scene_open(&s, BYTES);
        kernel.fail_read = cases[i].read;
        kernel.fail_write = cases[i].write;
        kernel.sys = cases[i].sys;
        run(&s, &all, 1, false);
        assert_int_equal(s.end.err.kind, cases[i].want);
        assert_int_equal(s.end.from_failed, cases[i].from);
        if (cases[i].want == DC_OK)
            holds(&s, 0, BYTES, s.image);
        scene_close(&s);
    }
}

TEST(copy_can_be_cancelled)
{
    const struct dc_target_copy_range all = {0, BYTES};
    struct scene s;

    scene_open(&s, BYTES);
    kernel.nap_ms = 50;
    run(&s, &all, 1, true);
    assert_int_equal(s.end.err.kind, DC_CANCELLED);
    assert_false(s.end.from_failed);
    assert_true(kernel.reads <= 2); /* one a thread */
    scene_close(&s);
}

TEST(failure_to_start_a_thread_is_reported)
{
    const struct dc_target_copy_range all = {0, BYTES};
    struct dc_target_copy *relay = NULL;
    struct dc_err err = {0};
    struct scene s;

    scene_open(&s, BYTES);
    kernel.no_thread = true;
    const struct dc_target_copy_events ev = {ended, &s};
    assert_int_equal(
        dc_target_copy_start(s.loop, &s.from.target, &s.to.target, &all, 1, &ev, &relay, &err),
        -1);
    assert_int_equal(err.kind, DC_EXHAUSTED);
    kernel.no_thread = false;
    scene_close(&s);
}
