// SPDX-License-Identifier: Apache-2.0
/* sink/readback.c - reads the target back and verifies its checksum. */
#include "sink/readback.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/num.h"
#include "base/system/thread.h"
#include "decant/cleanup.h"

enum { THREADS = 4, ALIGN = 4096 }; /* O_DIRECT requires aligned buffers. */
#define BUFFER_MAX DC_MIB
#define BUFFER_MIN (16 * DC_KIB)

struct dc_readback {
    struct dc_loop *loop;
    struct dc_readback_events ev;
    struct dc_loop_work ended;
    struct dc_sum want;
    int fd; /* Owned by the target. */
    bool device;
    uint32_t block;
    uint64_t bytes;
    char *mem;
    size_t buffer;
    struct dc_threads threads;

    atomic_uint_fast64_t read;
    atomic_bool cancelled;

    pthread_mutex_t lock; /* Protects the fields below. */
    bool prepared;        /* The page cache has been dropped. */
    bool no_map;          /* The file system cannot report holes. */
    uint64_t next;        /* Next offset to read, a multiple of `block`. */
    uint64_t data_to;     /* End of the current data extent. */
    struct dc_sum sum;
    struct dc_err err; /* The first error, which stops all threads. */
};

/* --- In the read threads. drop_cache() and skip_holes() need the lock. --- */

/* Without O_DIRECT, flushes and drops the page cache so that reads reach the device. */
static int drop_cache(struct dc_readback *rb)
{
    rb->prepared = true;
    if (fcntl(rb->fd, F_GETFL) & O_DIRECT)
        return 0;
    if (fdatasync(rb->fd) != 0)
        return dc_fail(&rb->err, DC_DEVICE, errno, "flush before reading back");
    (void)posix_fadvise(rb->fd, 0, 0, POSIX_FADV_DONTNEED); /* Best effort. */
    return 0;
}

/* Advances to the next data extent of a file. Devices are read in full. */
static void skip_holes(struct dc_readback *rb)
{
    uint64_t from = rb->next;

    if (rb->next < rb->data_to)
        return;
    if (rb->device || rb->no_map) {
        rb->data_to = rb->bytes;
        return;
    }
    off_t data = lseek(rb->fd, (off_t)rb->next, SEEK_DATA);
    int sys = errno;
    off_t hole = data < 0 ? -1 : lseek(rb->fd, data, SEEK_HOLE);
    if (data < 0 && sys == ENXIO) {
        rb->next = rb->bytes; /* No data remains in the file. */
    } else if (hole < 0) {
        rb->no_map = true;
        rb->data_to = rb->bytes;
    } else {
        uint64_t first = dc_align_down((uint64_t)data, rb->block);
        uint64_t end = dc_align_up((uint64_t)hole, rb->block);

        rb->next = DC_MIN(DC_MAX(first, from), rb->bytes);
        rb->data_to = DC_MIN(end, rb->bytes);
    }
    atomic_fetch_add(&rb->read, rb->next - from);
}

/* Claims the next range to read. Returns its length, or 0 if the thread should stop. */
static size_t claim_next_range(struct dc_readback *rb, uint64_t *ret_off)
{
    size_t n = 0;

    pthread_mutex_lock(&rb->lock);
    bool going = rb->err.kind == DC_OK && !atomic_load(&rb->cancelled) &&
                 (rb->prepared || drop_cache(rb) == 0) && rb->next < rb->bytes;
    if (going)
        skip_holes(rb);
    if (going && rb->next < rb->bytes) {
        *ret_off = rb->next;
        n = DC_MIN(rb->data_to - rb->next, rb->buffer);
        rb->next += n;
    }
    pthread_mutex_unlock(&rb->lock);
    return n;
}

/* Reads whole blocks. The result is short only at the end of a file. */
static int read_piece(const struct dc_readback *rb, char *buf, uint64_t off, size_t len,
                      size_t *ret, struct dc_err *err)
{
    size_t want = (size_t)dc_align_up(len, rb->block), got = 0;

    while (got < want && got % rb->block == 0) {
        ssize_t n = pread(rb->fd, buf + got, want - got, (off_t)(off + got));

        if (n < 0 && errno == EINTR && !atomic_load(&rb->cancelled))
            continue;
        if (n < 0)
            return dc_fail(err, DC_DEVICE, errno, "read back %zu bytes at %" PRIu64, want - got,
                           off + got);
        if (n == 0 && rb->device)
            return dc_fail(err, DC_DEVICE, 0, "read back: the device ends at byte %" PRIu64,
                           off + got);
        if (n == 0)
            break;
        got += (size_t)n;
    }
    *ret = DC_MIN(got, len); /* Ignore the part of the last block beyond the image. */
    return 0;
}

static void add_result(struct dc_readback *rb, const struct dc_sum *sum,
                       const struct dc_err *err)
{
    pthread_mutex_lock(&rb->lock);
    dc_sum_merge(&rb->sum, sum);
    if (rb->err.kind == DC_OK)
        rb->err = *err;
    pthread_mutex_unlock(&rb->lock);
}

static void report_end(void *arg)
{
    struct dc_readback *rb = arg;

    dc_loop_post(rb->loop, &rb->ended);
}

static void run_thread(void *arg, unsigned index)
{
    struct dc_readback *rb = arg;
    struct dc_sum sum = {0};
    struct dc_err err = {0};
    uint64_t off = 0;
    size_t len, got = 0;
    char *buf = rb->mem + (size_t)index * rb->buffer;

    while (err.kind == DC_OK && (len = claim_next_range(rb, &off)) > 0) {
        if (read_piece(rb, buf, off, len, &got, &err) != 0)
            break;
        dc_sum_add(&sum, off, buf, got, rb->block);
        atomic_fetch_add(&rb->read, len);
    }
    add_result(rb, &sum, &err);
}

/* --- On the event loop --- */

static void readback_free(struct dc_readback *rb)
{
    dc_threads_join(&rb->threads);
    pthread_mutex_destroy(&rb->lock);
    free(rb->mem);
    free(rb);
}

static void readback_free_at(struct dc_readback **rb)
{
    if (*rb)
        readback_free(*rb);
}

static int compare_sums(const struct dc_readback *rb, struct dc_err *err)
{
    char got[DC_SUM_TEXT], want[DC_SUM_TEXT];

    if (atomic_load(&rb->cancelled))
        return dc_fail(err, DC_CANCELLED, 0, "reading back was cancelled");
    if (dc_sum_same(&rb->sum, &rb->want))
        return 0;
    return dc_fail(err, DC_DEVICE, 0,
                   "the data read back differs from the data written: the checksum of %" PRIu64
                   " bytes is %s, expected %s; do not use the volume, and check its storage",
                   rb->bytes, dc_sum_text(&rb->sum, got), dc_sum_text(&rb->want, want));
}

/* Runs on the event loop after the last thread has finished. */
static void readback_ended(struct dc_loop_work *work)
{
    struct dc_readback *rb = dc_container_of(work, struct dc_readback, ended);
    struct dc_readback_events ev = rb->ev;
    struct dc_err err = rb->err;

    if (err.kind == DC_OK)
        (void)compare_sums(rb, &err);
    readback_free(rb);
    ev.done(ev.arg, &err);
}

int dc_readback_start(struct dc_loop *loop, const struct dc_target *target, uint64_t bytes,
                      uint64_t memory_bytes, const struct dc_sum *want,
                      const struct dc_readback_events *events, struct dc_readback **ret,
                      struct dc_err *err)
{
    DC_AUTO(readback_free_at) struct dc_readback *rb = calloc(1, sizeof *rb);
    uint64_t most = DC_MIN(memory_bytes / THREADS, BUFFER_MAX);
    uint64_t least = DC_MAX(BUFFER_MIN, (uint64_t)target->block);

    assert(events->done && bytes <= target->size);
    if (!rb)
        return dc_fail(err, DC_NO_MEMORY, 0, "read back");
    pthread_mutex_init(&rb->lock, NULL);
    rb->loop = loop;
    rb->ev = *events;
    rb->ended.run = readback_ended;
    rb->want = *want;
    rb->fd = target->fd;
    rb->device = target->device;
    rb->block = target->block;
    rb->bytes = bytes;
    rb->buffer = (size_t)dc_align_down(DC_MAX(most, least), DC_MAX(ALIGN, target->block));
    rb->mem = aligned_alloc(ALIGN, THREADS * rb->buffer);
    if (!rb->mem)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffers to read back");
    rb->threads = (struct dc_threads){.run = run_thread, .ended = report_end, .arg = rb};
    int rc = dc_threads_start(&rb->threads, THREADS);
    if (rc != 0)
        return dc_fail(err, DC_EXHAUSTED, rc, "start a thread that reads back");
    *ret = dc_steal(rb);
    return 0;
}

uint64_t dc_readback_bytes(const struct dc_readback *rb)
{
    return atomic_load(&rb->read);
}

void dc_readback_cancel(struct dc_readback *rb)
{
    atomic_store(&rb->cancelled, true);
}
