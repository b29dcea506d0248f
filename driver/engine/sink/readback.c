// SPDX-License-Identifier: Apache-2.0
/* sink/readback.c - reads the target back and verifies its checksum. */
#include "sink/readback.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>

#include "base/num.h"
#include "base/system/read_pool.h"
#include "decant/cleanup.h"

enum { READS = DC_READ_POOL_THREADS, ALIGN = 4096 };
#define BUFFER_MAX (512 * DC_KIB)
#define BUFFER_MIN (8 * DC_KIB)

struct dc_readback {
    struct dc_loop *loop;
    struct dc_readback_events ev;
    struct dc_loop_work ended;
    struct dc_sum want;
    bool device;
    uint64_t bytes;
    struct dc_read_pool pool;
    struct dc_sum sums[READS]; /* What each of the pool's buffers has held so far. */
    struct dc_threads thread;

    atomic_uint_fast64_t read;
    atomic_bool cancelled;

    /* Only `thread` uses these, until it has ended. */
    bool no_map;      /* The file system cannot report holes. */
    uint64_t next;    /* Next offset to read, a multiple of the block size. */
    uint64_t data_to; /* End of the current data extent. */
    struct dc_sum sum;
    struct dc_err err;
};

/* --- On the pool's threads --- */

static void add_to_sum(void *arg, const struct dc_read *read)
{
    struct dc_readback *rb = arg;

    dc_sum_add(&rb->sums[read - rb->pool.reads], read->off, read->buf, read->got,
               rb->pool.block);
    atomic_fetch_add(&rb->read, read->len);
}

/* --- On the thread that submits the reads --- */

/* Without O_DIRECT, flushes and drops the page cache so that reads reach the device. */
static int drop_cache(struct dc_readback *rb)
{
    if (fcntl(rb->pool.fd, F_GETFL) & O_DIRECT)
        return 0;
    if (fdatasync(rb->pool.fd) != 0)
        return dc_fail(&rb->err, DC_DEVICE, errno, "flush before reading back");
    (void)posix_fadvise(rb->pool.fd, 0, 0, POSIX_FADV_DONTNEED); /* Best effort. */
    return 0;
}

/* Advances to the next data extent of a file. Devices are read in full. */
static void skip_holes(struct dc_readback *rb)
{
    uint64_t from = rb->next;

    if (rb->next < rb->data_to || rb->next == rb->bytes)
        return;
    if (rb->device || rb->no_map) {
        rb->data_to = rb->bytes;
        return;
    }
    off_t data = lseek(rb->pool.fd, (off_t)rb->next, SEEK_DATA);
    int sys = errno;
    off_t hole = data < 0 ? -1 : lseek(rb->pool.fd, data, SEEK_HOLE);
    if (data < 0 && sys == ENXIO) {
        rb->next = rb->bytes; /* No data remains in the file. */
    } else if (hole < 0) {
        rb->no_map = true;
        rb->data_to = rb->bytes;
    } else {
        uint64_t first = dc_align_down((uint64_t)data, rb->pool.block);
        uint64_t end = dc_align_up((uint64_t)hole, rb->pool.block);

        rb->next = DC_MIN(DC_MAX(first, from), rb->bytes);
        rb->data_to = DC_MIN(end, rb->bytes);
    }
    atomic_fetch_add(&rb->read, rb->next - from);
}

/* Waits for a read. Only a file may be shorter than the range to verify. */
static int await_read(struct dc_readback *rb, const struct dc_read *read)
{
    dc_read_wait(&rb->pool, read);
    const uint64_t end = read->off + read->got;

    if (read->error != 0)
        return dc_fail(&rb->err, DC_DEVICE, read->error, "read back %zu bytes at %" PRIu64,
                       read->len - read->got, end);
    if (read->got < read->len && rb->device)
        return dc_fail(&rb->err, DC_DEVICE, 0, "read back: the device ends at byte %" PRIu64,
                       end);
    return 0;
}

static void read_target(void *arg, unsigned index)
{
    struct dc_readback *rb = arg;
    size_t turn = 0;

    (void)index;
    if (!dc_read_pool_start(&rb->pool))
        (void)dc_fail(&rb->err, DC_NO_MEMORY, 0, "buffers to read back");
    if (rb->err.kind != DC_OK || drop_cache(rb) != 0)
        return;
    for (skip_holes(rb); rb->next < rb->bytes && !atomic_load(&rb->cancelled); skip_holes(rb)) {
        struct dc_read *read = &rb->pool.reads[turn++ % READS];
        const size_t len = (size_t)DC_MIN(rb->data_to - rb->next, rb->pool.buffer_bytes);

        if (await_read(rb, read) != 0)
            return;
        dc_read_submit(&rb->pool, read, rb->next, len);
        rb->next += len;
    }
    for (size_t i = 0; i < READS; i++, turn++) {
        if (await_read(rb, &rb->pool.reads[turn % READS]) != 0)
            return;
        dc_sum_merge(&rb->sum, &rb->sums[turn % READS]);
    }
}

static void report_end(void *arg)
{
    struct dc_readback *rb = arg;

    dc_read_pool_done(&rb->pool); /* After an error, the event loop must not wait for reads. */
    dc_loop_post(rb->loop, &rb->ended);
}

/* --- On the event loop --- */

static void readback_free(struct dc_readback *rb)
{
    dc_threads_join(&rb->thread);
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

/* Runs on the event loop after the thread has finished. */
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
    uint64_t most = DC_MIN(memory_bytes / READS, BUFFER_MAX);
    uint64_t least = DC_MAX(BUFFER_MIN, (uint64_t)target->block);

    assert(events->done && bytes <= target->size);
    if (!rb)
        return dc_fail(err, DC_NO_MEMORY, 0, "read back");
    rb->loop = loop;
    rb->ev = *events;
    rb->ended.run = readback_ended;
    rb->want = *want;
    rb->device = target->device;
    rb->bytes = bytes;
    rb->pool = (struct dc_read_pool){.fd = target->fd,
                                     .block = target->block,
                                     .n_reads = READS,
                                     .buffer_bytes = (size_t)dc_align_down(
                                         DC_MAX(most, least), DC_MAX(ALIGN, target->block)),
                                     .inspect = add_to_sum,
                                     .arg = rb};
    rb->thread = (struct dc_threads){.run = read_target, .ended = report_end, .arg = rb};
    int rc = dc_threads_start(&rb->thread, 1);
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
