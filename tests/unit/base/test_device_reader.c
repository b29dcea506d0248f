// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_device_reader.c - what is read directly from a device, and how much. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/system/device_reader.h"
#include "base/system/read_pool.h"
#include "base/system/sandbox_broker.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"

#define CHUNK (512 * DC_KIB)
#define SIZE  (24 * DC_MIB + 4096)
/* How much of a sequential series is declined. */
#define START (2 * DC_MIB)

/* Direct reads, which only the reader's threads make. */
static struct {
    _Atomic uint64_t bytes;
    int error; /* The errno value for reads that include `bad_byte`, or 0. */
    uint64_t bad_byte;
    /* Reads from this offset on wait until a pool's worth of them is in flight. */
    uint64_t gate;
    atomic_uint at_gate;
    bool has_no_threads;
} kernel;

ssize_t __real_pread(int fd, void *buf, size_t len, off_t off);
ssize_t __wrap_pread(int fd, void *buf, size_t len, off_t off);
int __real_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x);
int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x);

ssize_t __wrap_pread(int fd, void *buf, size_t len, off_t off)
{
    if (!(fcntl(fd, F_GETFL) & O_DIRECT))
        return __real_pread(fd, buf, len, off);
    if (kernel.gate > 0 && (uint64_t)off >= kernel.gate) {
        kernel.at_gate++;
        for (int ms = 0; kernel.at_gate < DC_READ_POOL_THREADS; ms++) {
            if (ms == 20000)
                abort();
            (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
        }
    }
    if (kernel.error != 0 && kernel.bad_byte - (uint64_t)off < len) {
        errno = kernel.error;
        return -1;
    }
    const ssize_t n = __real_pread(fd, buf, len, off);
    kernel.bytes += n > 0 ? (uint64_t)n : 0;
    return n;
}

int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x)
{
    return kernel.has_no_threads ? EAGAIN : __real_pthread_create(t, a, run, x);
}

static char *image;
static struct t_device device = {.fd = -1};
static struct dc_device_reader *reader;
static _Atomic uint64_t taken, taken_zeros, mismatches;

/* The image is left in the page cache, unflushed. */
static void open_device(uint64_t size, unsigned block)
{
    if (!t_device_open(&device, size, block))
        skip_without("a loop device");
    assert_int_equal(pwrite(device.fd, image, size, 0), size);
}

static void open_reader(struct dc_memory_account *account, uint64_t limit)
{
    dc_device_reader_close(reader);
    memset(&kernel, 0, sizeof kernel);
    taken = taken_zeros = 0;
    reader = dc_device_reader_open(device.path, device.fd, account, limit);
    assert_non_null(reader);
}

/* Waits for the reads in flight, and returns the bytes that were read directly. */
static uint64_t close_reader(void)
{
    dc_device_reader_close(reader);
    reader = NULL;
    assert_int_equal(mismatches, 0);
    return kernel.bytes;
}

static int close_device(void **state)
{
    (void)state;
    dc_broker_set(NULL);
    (void)close_reader();
    t_device_close(&device);
    return 0;
}

/* Offers [off, end) in requests of `step` bytes, and checks what the reader returns. */
static void read_range(uint64_t off, uint64_t end, size_t step, uint64_t limit)
{
    char *buf = malloc(step);

    while (off < end) {
        const struct dc_device_request req = {off, DC_MIN(step, end - off), buf, limit};
        bool is_zero = false;
        const size_t n = dc_device_reader_take(reader, &req, &is_zero);

        if (is_zero)
            memset(buf, 0, n);
        mismatches += memcmp(buf, image + off, n) != 0;
        taken += n;
        taken_zeros += is_zero ? n : 0;
        off += n > 0 ? n : req.len;
    }
    free(buf);
}

TEST_WITH(unflushed_data_is_read_once_with_either_block_size, NULL, close_device)
{
    static const unsigned blocks[] = {512, 4096};

    for (size_t i = 0; i < DC_LEN(blocks); i++) {
        const uint64_t size = 8 * DC_MIB + 3 * blocks[i];

        t_device_close(&device);
        open_device(size, blocks[i]);
        open_reader(NULL, 0);
        read_range(7, size, 100003, size);
        assert_in_range(taken, size - START - 100003, size - START);
        assert_true(taken_zeros > 0);
        assert_int_equal(close_reader(), size - START);
    }
}

TEST_WITH(eight_reads_are_in_flight, NULL, close_device)
{
    open_device(SIZE, 512);
    open_reader(NULL, 0);
    kernel.gate = 16 * DC_MIB;
    read_range(0, SIZE, CHUNK / 2, SIZE);
    assert_int_equal(close_reader(), SIZE - START);
}

TEST_WITH(little_more_is_read_than_was_requested, NULL, close_device)
{
    open_device(SIZE, 512);

    open_reader(NULL, 0); /* Scattered reads. */
    for (uint64_t i = 0, at = 0; i < 200; i++, at = (at + 7 * DC_MIB) % (23 * DC_MIB))
        read_range(at, at + DC_MIB, 64 * DC_KIB, SIZE);
    assert_int_equal(close_reader(), 0);

    open_reader(NULL, 0); /* A range whose end is known. */
    read_range(0, 12 * DC_MIB, CHUNK, 12 * DC_MIB);
    assert_int_equal(close_reader(), 12 * DC_MIB - START);

    open_reader(NULL, 0); /* A short series, and then one cluster in four. */
    read_range(0, 3 * DC_MIB, CHUNK, SIZE);
    for (uint64_t at = 3 * DC_MIB; at < 23 * DC_MIB; at += 256 * DC_KIB)
        read_range(at, at + 64 * DC_KIB, CHUNK, SIZE);
    assert_in_range(close_reader(), DC_MIB, 4 * DC_MIB);
}

TEST_WITH(only_a_long_series_takes_the_window_over, NULL, close_device)
{
    open_device(SIZE, 512);
    open_reader(NULL, 0);
    read_range(0, 12 * DC_MIB, CHUNK, SIZE);
    read_range(0, 4 * DC_MIB, CHUNK, SIZE);
    read_range(12 * DC_MIB, SIZE, CHUNK, SIZE);
    assert_int_equal(taken, SIZE - START);
    assert_int_equal(kernel.bytes, SIZE - START);
    read_range(0, 12 * DC_MIB, CHUNK, 12 * DC_MIB); /* A second pass. */
    assert_int_equal(close_reader(), SIZE + 12 * DC_MIB - 2 * START);
}

static void read_next_chunks(void *next, unsigned index)
{
    (void)index;
    for (uint64_t at; (at = atomic_fetch_add((_Atomic uint64_t *)next, CHUNK)) < SIZE;)
        read_range(at, DC_MIN(at + CHUNK, SIZE), CHUNK, SIZE);
}

TEST_WITH(threads_share_a_series, NULL, close_device)
{
    _Atomic uint64_t next = 10 * DC_MIB;
    struct dc_threads threads = {.run = read_next_chunks, .arg = &next};

    open_device(SIZE, 512);
    open_reader(NULL, 0);
    read_range(0, next, CHUNK, SIZE);
    assert_int_equal(dc_threads_start(&threads, 8), 0);
    dc_threads_join(&threads);
    assert_true(taken > 10 * DC_MIB - START);
    assert_true(close_reader() <= SIZE + SIZE / 2);
}

TEST_WITH(everything_from_a_failed_read_on_is_declined, NULL, close_device)
{
    open_device(8 * DC_MIB, 512);
    open_reader(NULL, 0);
    kernel.error = EIO;
    kernel.bad_byte = 5 * DC_MIB + 777;
    read_range(0, 8 * DC_MIB, 64 * DC_KIB, 8 * DC_MIB);
    assert_int_equal(taken, 5 * DC_MIB - START);

    open_reader(NULL, 0);
    kernel.error = EINVAL;
    kernel.bad_byte = START;
    read_range(0, 8 * DC_MIB, 64 * DC_KIB, 8 * DC_MIB);
    assert_int_equal(taken, 0);
}

TEST_WITH(a_reader_works_without_threads, NULL, close_device)
{
    open_device(4 * DC_MIB, 512);
    open_reader(NULL, 0);
    kernel.has_no_threads = true;
    read_range(0, 4 * DC_MIB, CHUNK, 4 * DC_MIB);
    assert_int_equal(taken, 4 * DC_MIB - START);
}

static bool is_granted;

static bool may_use(struct dc_memory_account *account, uint64_t bytes)
{
    (void)account;
    (void)bytes;
    return is_granted;
}

TEST_WITH(buffers_are_charged_and_optional, NULL, close_device)
{
    struct dc_memory_account account = {.may_use = may_use, .used = 1};

    open_device(4 * DC_MIB, 512);
    for (unsigned i = 0; i < 4; i++) {
        const bool fits = i & 1;

        is_granted = i & 2;
        open_reader(&account, DC_DEVICE_READER_BYTES + fits);
        read_range(0, START, CHUNK, 4 * DC_MIB);
        assert_int_equal(account.used, 1);
        read_range(START, 4 * DC_MIB, CHUNK, 4 * DC_MIB);
        assert_int_equal(account.used, fits && is_granted ? 1 + DC_DEVICE_READER_BYTES : 1);
        assert_int_equal(close_reader(), fits && is_granted ? 4 * DC_MIB - START : 0);
        assert_int_equal(account.used, 1);
    }
}

TEST_WITH(a_disabled_reader_declines, NULL, close_device)
{
    open_device(4 * DC_MIB, 512);
    open_reader(NULL, 0);
    dc_device_reader_disable(reader);
    read_range(0, 4 * DC_MIB, CHUNK, 4 * DC_MIB);
    assert_int_equal(close_reader(), 0);
}

static int duplicate_device(const char *path)
{
    (void)path;
    return fcntl(device.fd, F_DUPFD_CLOEXEC, 0);
}

TEST_WITH(a_second_descriptor_must_be_independent_and_of_the_same_device, NULL, close_device)
{
    static const struct dc_broker broker = {.open_source = duplicate_device};
    struct t_device other;

    open_device(DC_MIB, 512);
    assert_true(t_device_open(&other, DC_MIB, 512));
    assert_null(dc_device_reader_open(other.path, device.fd, NULL, 0));
    t_device_close(&other);
    dc_broker_set(&broker);
    assert_null(dc_device_reader_open(device.path, device.fd, NULL, 0));
    assert_false(fcntl(device.fd, F_GETFL) & O_DIRECT);
}

int main(void)
{
    image = t_image_new(SIZE, true);
    const int rc = t_run_tests(NULL, NULL);
    free(image);
    return rc;
}
