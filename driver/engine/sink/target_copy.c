// SPDX-License-Identifier: Apache-2.0
/* sink/target_copy.c - copies ranges from one target to the same offsets in another. */
#include "sink/target_copy.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/num.h"
#include "base/system/thread.h"
#include "decant/cleanup.h"
#include "sink/io_request.h"

enum { THREADS = 2, ALIGN = 4096 }; /* One thread reads while the other writes. */
/* Each thread has one buffer for data and one for zeroing. */
enum { THREAD_BYTES = 2 * DC_TARGET_COPY_BUFFER };

struct dc_target_copy {
    struct dc_loop *loop;
    struct dc_target_copy_events ev;
    struct dc_loop_work ended;
    struct dc_target from, to; /* The descriptors are borrowed. */
    struct dc_target_copy_range range[DC_TARGET_COPY_RANGES];
    size_t n;
    char *mem;
    struct dc_threads threads;
    atomic_bool cancelled;
    atomic_bool no_range; /* The destination does not support zeroing with fallocate(). */

    pthread_mutex_t lock; /* Protects the fields below. */
    size_t at;            /* Index of the current range. */
    uint64_t done;        /* Bytes of the current range already assigned to threads. */
    struct dc_target_copy_end end;
};

/* --- In the copy threads --- */

/*
 * Claims the next piece and returns its length, or 0 to stop. A destination chunk is never
 * split between threads, so that all-zero chunks can be recognized.
 */
static uint64_t claim_next_range(struct dc_target_copy *r, uint64_t *ret_off)
{
    const uint64_t chunk = DC_MAX(r->to.chunk, 1u);
    uint64_t len = 0;

    pthread_mutex_lock(&r->lock);
    if (r->end.err.kind == DC_OK && !atomic_load(&r->cancelled) && r->at < r->n) {
        const struct dc_target_copy_range *range = &r->range[r->at];

        *ret_off = range->off + r->done;
        uint64_t end = *ret_off + DC_MAX(chunk, (uint64_t)DC_TARGET_COPY_BUFFER);
        len = DC_MIN(range->len - r->done, end - end % chunk - *ret_off);
        r->done += len;
        if (r->done == range->len) {
            r->at++;
            r->done = 0;
        }
    }
    pthread_mutex_unlock(&r->lock);
    return len;
}

/* Reads whole blocks from the source target, padding with zeros past its end. */
static int read_piece(const struct dc_target_copy *r, char *buf, uint64_t off, uint64_t len,
                      struct dc_err *err)
{
    const size_t want = (size_t)dc_align_up(len, r->from.block);
    const ssize_t got = dc_target_read(&r->from, buf, want, off);

    if (got < 0)
        return dc_fail(err, DC_DEVICE, errno,
                       "read %zu bytes at %" PRIu64 " to copy them to another volume", want,
                       off);
    memset(buf + got, 0, want - (size_t)got);
    return 0;
}

static int run_request(struct dc_target_copy *r, struct io_request *s, struct dc_err *err)
{
    while (s->done < s->len && !atomic_load(&r->cancelled)) {
        io_request_plan_edges(s);
        if (io_request_zeros_need_buffer(s))
            io_request_plan_zeros(s, DC_TARGET_COPY_BUFFER);
        int res = io_request_run(s, r->to.fd, DC_TARGET_COPY_BUFFER);
        enum io_request_next next =
            io_request_advance(s, res, io_request_bytes(s, DC_TARGET_COPY_BUFFER), err);

        if (next == IO_FAILED)
            return -1;
        if (next == IO_DEGRADE) {
            atomic_store(&r->no_range, true);
            s->op = IO_WRITE_ZEROS;
        } else if (res == -EINVAL) {
            dc_target_disable_direct_io(r->to.fd);
        }
    }
    return 0;
}

static int write_piece(struct dc_target_copy *r, char *buf, uint64_t off, uint64_t len,
                       struct dc_err *err)
{
    struct io_request data = {.op = IO_WRITE, .buf = buf, .off = off, .len = len};

    return run_request(r, &data, err);
}

/* Zeroes the range accumulated in `s`, keeping the volume as thin as allowed. */
static int put_zeros(struct dc_target_copy *r, struct io_request *s, struct dc_err *err)
{
    s->op = atomic_load(&r->no_range) ? IO_WRITE_ZEROS : io_request_first_zero_method(&r->to);
    s->punches_chunks = s->op == IO_PUNCH && r->to.zeroes_chunks;
    s->done = s->buf_end = s->zeros_end = 0;
    if (!r->to.reads_zero && run_request(r, s, err) != 0)
        return -1;
    s->len = 0;
    return 0;
}

/* Returns the length of the leading run of zeros or data, in steps of DC_ZERO_GRANULE_MIN. */
static uint64_t measure_run(const char *buf, uint64_t len, bool *ret_zero)
{
    uint64_t run = DC_MIN(len, DC_ZERO_GRANULE_MIN);

    *ret_zero = dc_all_zero(buf, (size_t)run);
    while (run < len) {
        uint64_t step = DC_MIN(len - run, DC_ZERO_GRANULE_MIN);

        if (dc_all_zero(buf + run, (size_t)step) != *ret_zero)
            break;
        run += step;
    }
    return run;
}

/* Writes one buffer. Trailing zeros are left pending in `*zeros`, since more may follow. */
static int put_buffer(struct dc_target_copy *r, char *buf, uint64_t off, uint64_t len,
                      struct io_request *zeros, struct dc_target_copy_end *end)
{
    for (uint64_t at = 0, run; at < len; at += run) {
        bool zero = false;

        run = measure_run(buf + at, len - at, &zero);
        if (zero) {
            zeros->off = off + at - zeros->len;
            zeros->len += run;
            end->zeros += run;
        } else if (put_zeros(r, zeros, &end->err) != 0 ||
                   write_piece(r, buf + at, off + at, run, &end->err) != 0) {
            return -1;
        }
    }
    return 0;
}

static int copy_piece(struct dc_target_copy *r, char *buf, uint64_t off, uint64_t len,
                      struct dc_target_copy_end *end)
{
    struct io_zeroing_stats survey = io_zeroing_stats_init(&r->to);
    struct io_request zeros = {.buf = buf + DC_TARGET_COPY_BUFFER,
                               .chunk = r->to.chunk,
                               .zero_max = IO_ZERO_FIRST,
                               .stats = &survey};

    for (uint64_t at = 0, n; at < len && !atomic_load(&r->cancelled); at += n) {
        n = DC_MIN(len - at, DC_TARGET_COPY_BUFFER);
        end->from_failed = read_piece(r, buf, off + at, n, &end->err) != 0;
        if (end->from_failed || put_buffer(r, buf, off + at, n, &zeros, end) != 0)
            return -1;
    }
    return put_zeros(r, &zeros, &end->err);
}

static void add_result(struct dc_target_copy *r, const struct dc_target_copy_end *end)
{
    pthread_mutex_lock(&r->lock);
    r->end.zeros += end->zeros;
    if (r->end.err.kind == DC_OK && end->err.kind != DC_OK) {
        r->end.err = end->err;
        r->end.from_failed = end->from_failed;
    }
    pthread_mutex_unlock(&r->lock);
}

static void report_end(void *arg)
{
    struct dc_target_copy *r = arg;

    dc_loop_post(r->loop, &r->ended);
}

static void run_thread(void *arg, unsigned index)
{
    struct dc_target_copy *r = arg;
    struct dc_target_copy_end end = {0};
    uint64_t off = 0, len;
    char *buf = r->mem + (size_t)index * THREAD_BYTES;

    while (end.err.kind == DC_OK && (len = claim_next_range(r, &off)) > 0)
        (void)copy_piece(r, buf, off, len, &end);
    add_result(r, &end);
}

/* --- On the event loop --- */

static void copy_free(struct dc_target_copy *r)
{
    dc_threads_join(&r->threads);
    pthread_mutex_destroy(&r->lock);
    free(r->mem);
    free(r);
}

static void copy_free_at(struct dc_target_copy **r)
{
    if (*r)
        copy_free(*r);
}

/* Runs on the event loop after the last thread has finished. */
static void copy_ended(struct dc_loop_work *work)
{
    struct dc_target_copy *r = dc_container_of(work, struct dc_target_copy, ended);
    struct dc_target_copy_events ev = r->ev;
    struct dc_target_copy_end end = r->end;

    if (end.err.kind == DC_OK && atomic_load(&r->cancelled))
        (void)dc_fail(&end.err, DC_CANCELLED, 0, "the copy was cancelled");
    copy_free(r);
    ev.done(ev.arg, &end);
}

int dc_target_copy_start(struct dc_loop *loop, const struct dc_target *from,
                         const struct dc_target *to, const struct dc_target_copy_range *ranges,
                         size_t n, const struct dc_target_copy_events *events,
                         struct dc_target_copy **ret, struct dc_err *err)
{
    DC_AUTO(copy_free_at) struct dc_target_copy *r = calloc(1, sizeof *r);

    assert(events->done && n > 0 && n <= DC_TARGET_COPY_RANGES);
    assert(DC_TARGET_COPY_BUFFER % from->block == 0 && DC_TARGET_COPY_BUFFER % to->block == 0);
    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "copy");
    pthread_mutex_init(&r->lock, NULL);
    r->loop = loop;
    r->ev = *events;
    r->ended.run = copy_ended;
    r->from = *from;
    r->to = *to;
    memcpy(r->range, ranges, n * sizeof *ranges);
    r->n = n;
    r->mem = aligned_alloc(ALIGN, (size_t)THREADS * THREAD_BYTES);
    if (!r->mem)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffers to copy");
    r->threads = (struct dc_threads){.run = run_thread, .ended = report_end, .arg = r};
    int rc = dc_threads_start(&r->threads, THREADS);
    if (rc != 0)
        return dc_fail(err, DC_EXHAUSTED, rc, "start a thread that copies");
    *ret = dc_steal(r);
    return 0;
}

void dc_target_copy_cancel(struct dc_target_copy *r)
{
    atomic_store(&r->cancelled, true);
}
