// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_reflink.c - copying sparse images. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "csi/copy/snapshot_copy.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

/* If not 0, the wrapped calls fail with these errors. */
static struct {
    int ioctl_errno, range_errno, write_errno;
    ssize_t range_most;
} fault;

int __real_ioctl(int fd, unsigned long request, void *arg);
int __wrap_ioctl(int fd, unsigned long request, void *arg);
ssize_t __real_copy_file_range(int in, off_t *at_in, int out, off_t *at_out, size_t len,
                               unsigned flags);
ssize_t __wrap_copy_file_range(int in, off_t *at_in, int out, off_t *at_out, size_t len,
                               unsigned flags);
ssize_t __real_pwrite(int fd, const void *buf, size_t len, off_t off);
ssize_t __wrap_pwrite(int fd, const void *buf, size_t len, off_t off);

int __wrap_ioctl(int fd, unsigned long request, void *arg)
{
    if (fault.ioctl_errno == 0)
        return __real_ioctl(fd, request, arg);
    errno = fault.ioctl_errno;
    return -1;
}

ssize_t __wrap_copy_file_range(int in, off_t *at_in, int out, off_t *at_out, size_t len,
                               unsigned flags)
{
    if (fault.range_errno != 0) {
        errno = fault.range_errno;
        return -1;
    }
    if (fault.range_most >= 0 && len > (size_t)fault.range_most)
        len = (size_t)fault.range_most;
    return __real_copy_file_range(in, at_in, out, at_out, len, flags);
}

ssize_t __wrap_pwrite(int fd, const void *buf, size_t len, off_t off)
{
    if (fault.write_errno == 0)
        return __real_pwrite(fd, buf, len < 5000 ? len : 5000, off);
    errno = fault.write_errno;
    return -1;
}

#define SIZE (3 * DC_MIB + 513)

struct bench {
    char dir[FIXTURE_DIR];
    int src, dst;
    unsigned left; /* cancellation checks until the copy is cancelled */
    struct dc_err err;
};

static int file(const struct bench *b, const char *name)
{
    char path[128];

    (void)snprintf(path, sizeof path, "%s/%s", b->dir, name);
    int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    return fd;
}

static void put(int fd, const char *text, off_t off)
{
    assert_int_equal(__real_pwrite(fd, text, strlen(text), off), strlen(text));
}

static int bench_open(void **state)
{
    static struct bench b;

    b = (struct bench){.left = UINT32_MAX};
    fault = (__typeof__(fault)){.range_most = -1};
    fixture_dir(b.dir);
    b.src = file(&b, "src");
    b.dst = file(&b, "dst");
    assert_int_equal(ftruncate(b.src, SIZE), 0);
    *state = &b;
    return 0;
}

static int bench_close(void **state)
{
    struct bench *b = *state;

    assert_int_equal(close(b->src), 0);
    assert_int_equal(close(b->dst), 0);
    fixture_remove(b->dir);
    return 0;
}

static bool count_down(void *arg)
{
    struct bench *b = arg;

    if (b->left == 0)
        return true;
    b->left--;
    return false;
}

static int copy(struct bench *b, uint64_t size)
{
    const struct dc_copy_watch watch = {count_down, b};

    return dc_copy_sparse(b->src, b->dst, size, &watch, &b->err);
}

/* Compares the first `size` bytes. The source reads as zeros past its end. */
static void assert_same(const struct bench *b, uint64_t size)
{
    static char one[SIZE], two[SIZE];

    memset(one, 0, sizeof one);
    memset(two, 0, sizeof two);
    assert_true(pread(b->src, one, size, 0) >= 0);
    assert_true(pread(b->dst, two, size, 0) >= 0);
    assert_memory_equal(one, two, size);
}

static uint64_t allocated(struct bench *b, int fd)
{
    uint64_t bytes;

    assert_int_equal(dc_copy_get_allocated_bytes(fd, &bytes, &b->err), 0);
    return bytes;
}

static void fill(const struct bench *b)
{
    put(b->src, "first", 0);
    put(b->src, "middle, over a page's end", DC_MIB + 4090);
    put(b->src, "last", SIZE - 4);
}

TEST_WITH(copy_preserves_holes, bench_open, bench_close)
{
    struct bench *b = *state;

    fill(b);
    assert_int_equal(copy(b, SIZE), 0);
    assert_same(b, SIZE);
    assert_true(allocated(b, b->dst) <= 64 * DC_KIB);
}

TEST_WITH(empty_image_is_copied_without_allocating, bench_open, bench_close)
{
    struct bench *b = *state;

    assert_int_equal(copy(b, SIZE), 0);
    assert_int_equal(allocated(b, b->dst), 0);
}

/* The data ends before, at and after the end of the copy. */
TEST_WITH(copy_stops_at_the_requested_size, bench_open, bench_close)
{
    static const uint64_t sizes[] = {1, 3, DC_MIB, DC_MIB + 4100, SIZE - 1};
    struct bench *b = *state;

    fill(b);
    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        struct stat st;

        assert_int_equal(ftruncate(b->dst, 0), 0);
        assert_int_equal(copy(b, sizes[i]), 0);
        assert_same(b, sizes[i]);
        assert_int_equal(fstat(b->dst, &st), 0);
        assert_true((uint64_t)st.st_size <= sizes[i]);
    }
}

TEST_WITH(short_copies_are_continued, bench_open, bench_close)
{
    struct bench *b = *state;

    fill(b);
    fault.range_most = 7;
    assert_int_equal(copy(b, SIZE), 0);
    assert_same(b, SIZE);
}

/* Without copy_file_range, the driver copies with read and write. */
TEST_WITH(copy_works_without_copy_file_range, bench_open, bench_close)
{
    static const int answers[] = {EOPNOTSUPP, ENOSYS, EXDEV, EINVAL, EPERM};
    struct bench *b = *state;

    fill(b);
    for (size_t i = 0; i < DC_LEN(answers); i++) {
        assert_int_equal(ftruncate(b->dst, 0), 0);
        fault.range_errno = answers[i];
        assert_int_equal(copy(b, SIZE), 0);
        assert_same(b, SIZE);
    }
}

TEST_WITH(errno_maps_to_an_error_kind, bench_open, bench_close)
{
    static const struct {
        int range_errno, write_errno;
        enum dc_err_kind kind;
    } cases[] = {
        {ENOSPC, 0, DC_EXHAUSTED}, {EDQUOT, 0, DC_EXHAUSTED},     {EIO, 0, DC_DEVICE},
        {EFBIG, 0, DC_NO_SPACE},   {EXDEV, ENOSPC, DC_EXHAUSTED}, {EXDEV, EIO, DC_DEVICE},
    };
    struct bench *b = *state;

    fill(b);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_err_clear(&b->err);
        fault.range_errno = cases[i].range_errno;
        fault.write_errno = cases[i].write_errno;
        assert_int_equal(copy(b, SIZE), -1);
        assert_int_equal(b->err.kind, cases[i].kind);
    }
}

/* Otherwise the copy would loop forever. */
TEST_WITH(shrinking_source_ends_the_copy, bench_open, bench_close)
{
    struct bench *b = *state;

    fill(b);
    fault.range_most = 0;
    assert_int_equal(copy(b, SIZE), -1);
    assert_int_equal(b->err.kind, DC_CORRUPT);
}

TEST_WITH(copy_can_be_cancelled, bench_open, bench_close)
{
    struct bench *b = *state;

    fill(b);
    b->left = 1;
    assert_int_equal(copy(b, SIZE), -1);
    assert_int_equal(b->err.kind, DC_CANCELLED);
}

TEST_WITH(unsupported_reflink_is_no_error, bench_open, bench_close)
{
    static const struct {
        int sys;
        int rc;
        enum dc_err_kind kind;
    } cases[] = {
        {EOPNOTSUPP, 0, DC_OK},     {ENOTTY, 0, DC_OK},   {EXDEV, 0, DC_OK},
        {ENOSPC, -1, DC_EXHAUSTED}, {EIO, -1, DC_DEVICE}, {EINVAL, 0, DC_OK},
    };
    struct bench *b = *state;

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        bool done = true;

        dc_err_clear(&b->err);
        fault.ioctl_errno = cases[i].sys;
        assert_int_equal(dc_copy_reflink(b->src, b->dst, &done, &b->err), cases[i].rc);
        assert_int_equal(b->err.kind, cases[i].kind);
        assert_int_equal(done, cases[i].rc != 0); /* untouched on failure */
    }
}
