// SPDX-License-Identifier: Apache-2.0
/* sink/write_buffers.c - buffer and request management shared by all write engines. */
#include "sink/write_buffers.h"

#include <assert.h>
#include <errno.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/mman.h>

#include "base/num.h"
#include "base/time/clock.h"

/* Releases the request's buffer if it belongs to another sink. */
static void release_shared_buffer(const struct write_buffers *w, struct io_request *s)
{
    if (w->buffer_owner && s->buf && s->buf != w->mem)
        dc_sink_release(w->buffer_owner, s->buf);
    if (w->buffer_owner)
        s->buf = NULL;
}

static void slot_free(struct write_buffers *w, struct io_request *s)
{
    s->borrowed = false;
    s->awaits_release = s->holds > 0;
    if (s->awaits_release)
        return;
    release_shared_buffer(w, s);
    s->next = w->free;
    w->free = s;
}

/*
 * Acquires a buffer for zeroing. If the sink's only one is in use, queues the request and
 * returns false.
 */
static bool take_buffer(struct write_buffers *w, struct io_request *s)
{
    if (!w->buffer_owner)
        return true;
    if (!w->mem_user)
        w->mem_user = s;
    if (w->mem_user == s)
        return true;
    s->next = w->waiting;
    w->waiting = s;
    return false;
}

static void queue_request(struct write_buffers *w, struct io_request *s)
{
    io_request_plan_edges(s);
    if (io_request_zeros_need_buffer(s) && !take_buffer(w, s))
        return;
    if (io_request_zeros_need_buffer(s))
        io_request_plan_zeros(s, w->slot_bytes);
    s->next = NULL;
    s->zero_max = w->zero_max;
    s->ready_ns = dc_clock_ns();
    *w->ready_end = s;
    w->ready_end = &s->next;
}

static void reset_load(struct write_buffers *w)
{
    uint64_t now = dc_clock_ns();

    w->load = (struct write_buffers_load){.since_ns = now, .busy_since_ns = now};
}

static void pass_buffer_on(struct write_buffers *w)
{
    struct io_request *next = w->waiting;

    w->mem_user = NULL;
    if (!next)
        return;
    w->waiting = next->next;
    queue_request(w, next);
}

static void finish_request(struct write_buffers *w, struct io_request *s)
{
    if (w->mem_user == s)
        pass_buffer_on(w);
    slot_free(w, s);
    if (--w->k.in_flight == 0)
        w->load.busy_ns += dc_clock_ns() - w->load.busy_since_ns;
}

static struct io_request *find_slot(struct write_buffers *w, const void *buf)
{
    size_t i = (size_t)((const char *)buf - w->mem) / w->slot_bytes;

    assert(!w->buffer_owner && i < w->n_slots && w->slot[i].buf == buf);
    return &w->slot[i];
}

/* Returns the slot that a borrowed buffer belongs to. */
static struct io_request *get_borrowed_slot(struct write_buffers *w, const struct dc_span *span)
{
    struct io_request *s = find_slot(w, span->buf);

    assert(s->borrowed);
    return s;
}

static void copy_target_properties(struct write_buffers *w, const struct dc_target *t,
                                   uint32_t block_least)
{
    w->end = t->size;
    w->k.block = DC_MAX(t->block, block_least);
    w->k.size = dc_align_up(t->size, w->k.block);
    w->target = t->fd;
    w->device = t->device;
    w->chunk = t->chunk;
    w->zeroes_chunks = t->zeroes_chunks;
    w->reads_zero = t->reads_zero;
    w->stats = io_zeroing_stats_init(t);
    w->zero_method = io_request_first_zero_method(t);
}

int write_buffers_init(struct write_buffers *w, const struct dc_sink_ops *ops,
                       const struct dc_target *target, const struct dc_sink_options *options,
                       struct dc_err *err)
{
    assert(options->slots > 0 && options->slots <= SINK_MAX_SLOTS);
    assert(options->slot_bytes > 0 && options->slot_bytes % 4096 == 0);
    *w = (struct write_buffers){.k = {.ops = ops, .fd = -1},
                                .target = -1,
                                .buffer_owner = options->buffer_owner,
                                .slot_bytes = options->slot_bytes,
                                .n_slots = options->slots,
                                .zero_max = IO_ZERO_FIRST,
                                .flush = {.op = IO_FLUSH}};
    w->ready_end = &w->ready;
    reset_load(w);
    if (target)
        copy_target_properties(w, target, options->min_block);
    w->mem_bytes = w->buffer_owner ? w->slot_bytes : w->slot_bytes * w->n_slots;
    /* Pages are not allocated until they are used. */
    void *mem =
        mmap(NULL, w->mem_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (mem == MAP_FAILED)
        return dc_fail(err, DC_NO_MEMORY, errno, "write buffers");
    w->mem = mem;
    /* With huge pages, a request is one contiguous segment instead of 64. */
    (void)madvise(mem, w->mem_bytes, MADV_HUGEPAGE);
    for (unsigned i = w->n_slots; i-- > 0;) {
        w->slot[i] = (struct io_request){.index = i, .chunk = w->chunk, .stats = &w->stats};
        if (!w->buffer_owner)
            w->slot[i].buf = w->mem + i * w->slot_bytes;
        slot_free(w, &w->slot[i]);
    }
    return 0;
}

void write_buffers_done(struct write_buffers *w)
{
    /* Requests whose submission failed still hold their buffers. */
    for (unsigned i = 0; i < w->n_slots; i++)
        release_shared_buffer(w, &w->slot[i]);
    if (w->mem)
        munmap(w->mem, w->mem_bytes);
    w->mem = NULL;
}

bool write_buffers_borrow(struct dc_sink *k, struct dc_span *span)
{
    struct write_buffers *w = write_buffers_of(k);
    struct io_request *s = w->free;

    if (!s || w->buffer_owner)
        return false;
    w->free = s->next;
    s->borrowed = true;
    span->buf = s->buf;
    span->cap = w->slot_bytes;
    return true;
}

void write_buffers_give_back(struct dc_sink *k, struct dc_span *span)
{
    struct write_buffers *w = write_buffers_of(k);

    slot_free(w, get_borrowed_slot(w, span));
}

void write_buffers_hold(struct dc_sink *k, void *buf)
{
    struct io_request *s = find_slot(write_buffers_of(k), buf);

    assert(!s->borrowed);
    s->holds++;
}

void write_buffers_release(struct dc_sink *k, void *buf)
{
    struct write_buffers *w = write_buffers_of(k);
    struct io_request *s = find_slot(w, buf);

    assert(s->holds > 0);
    if (--s->holds == 0 && s->awaits_release)
        slot_free(w, s);
}

/*
 * Returns the slot for a span. With a `buffer_owner`, takes any free slot and holds the owner's
 * buffer.
 */
static struct io_request *acquire_slot(struct write_buffers *w, const struct dc_span *span)
{
    struct io_request *s = w->free;

    if (!w->buffer_owner)
        return get_borrowed_slot(w, span);
    assert(s); /* The caller limits the number of writes in flight. */
    w->free = s->next;
    s->buf = w->mem;
    if (span->kind == DC_SPAN_DATA) {
        s->buf = span->buf;
        dc_sink_hold(w->buffer_owner, span->buf);
    }
    return s;
}

int write_buffers_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err)
{
    struct write_buffers *w = write_buffers_of(k);
    struct io_request *s = acquire_slot(w, span);

    (void)err;
    assert(span->kind == DC_SPAN_ZERO || span->len <= w->slot_bytes);
    span->len = DC_MIN(span->len, w->end - span->off);
    if (span->kind == DC_SPAN_ZERO && w->reads_zero) {
        k->written += span->len;
        slot_free(w, s);
        return 0;
    }
    s->borrowed = false;
    s->op = span->kind == DC_SPAN_DATA ? IO_WRITE : w->zero_method;
    s->punches_chunks = s->op == IO_PUNCH && w->zeroes_chunks;
    s->off = span->off;
    s->len = span->len;
    s->done = s->buf_end = s->zeros_end = 0;
    queue_request(w, s);
    w->load.bytes += s->op == IO_WRITE ? s->len : 0;
    /* `ready_ns` is set, since a lone request never waits for a buffer. */
    if (k->in_flight++ == 0)
        w->load.busy_since_ns = s->ready_ns;
    return 0;
}

struct io_request *write_buffers_take_ready(struct write_buffers *w)
{
    struct io_request *s = w->ready;

    w->ready = NULL;
    w->ready_end = &w->ready;
    return s;
}

/*
 * Retries with the next zeroing method. Later requests use it too, unless the error was EINVAL,
 * which may be specific to this range.
 */
static void try_next_zero_method(struct write_buffers *w, struct io_request *s, int res)
{
    s->op = io_request_next_zero_method(s);
    if (s->op > w->zero_method && res != -EINVAL)
        w->zero_method = s->op;
    queue_request(w, s);
}

/* Returns true if the device was removed or has shrunk, which Linux also reports as ENOSPC. */
static bool device_has_gone(const struct write_buffers *w)
{
    uint64_t now = 0;

    return w->device && (ioctl(w->target, BLKGETSIZE64, &now) != 0 || now < w->k.size);
}

/* A failed flush is fatal. The data is lost, and a second flush would misleadingly succeed. */
static void flush_failed(struct write_buffers *w, int res, struct dc_err *err)
{
    w->failed = true;
    (void)dc_fail(err, io_request_err_kind(-res), -res, "flush the target");
}

static void flush_completed(struct write_buffers *w, int res, struct dc_err *err)
{
    if (res != -EINVAL && io_request_may_repeat(&w->flush.retries, res) && !w->failed) {
        queue_request(w, &w->flush);
        return;
    }
    reset_load(w);
    if (w->sync != SYNC_AHEAD) {
        w->sync = res == 0 ? SYNC_OK : SYNC_BAD;
        w->sync_res = res;
        return;
    }
    w->sync = SYNC_IDLE;
    w->k.in_flight--;
    if (res != 0 && !w->failed)
        flush_failed(w, res, err);
}

void write_buffers_completed(struct write_buffers *w, struct io_request *s, int res,
                             struct dc_err *err)
{
    if (s == &w->flush) {
        flush_completed(w, res, err);
        return;
    }
    if (w->failed) {
        finish_request(w, s);
        return;
    }
    if (res == -ENOSPC && device_has_gone(w))
        res = -ENODEV;
    /* Adapt the size only from requests that used the current size. */
    if (res == 0 && io_request_bytes(s, w->slot_bytes) == w->zero_max)
        w->zero_max = io_request_next_zero_size(w->zero_max, dc_clock_ns() - s->ready_ns);
    switch (io_request_advance(s, res, io_request_bytes(s, w->slot_bytes), err)) {
    case IO_DONE:
        w->k.written += s->len;
        finish_request(w, s);
        return;
    case IO_RESUBMIT:
        if (res == -EINVAL)
            dc_target_disable_direct_io(w->target);
        queue_request(w, s);
        return;
    case IO_DEGRADE:
        try_next_zero_method(w, s, res);
        return;
    case IO_FAILED:
        w->failed = true;
        finish_request(w, s);
        return;
    }
}

void write_buffers_stop(struct write_buffers *w)
{
    struct dc_err ignored = {0};

    w->failed = true;
    while (w->waiting) {
        struct io_request *s = w->waiting;

        w->waiting = s->next;
        finish_request(w, s);
    }
    for (struct io_request *next, *s = write_buffers_take_ready(w); s; s = next) {
        next = s->next;
        if (s == &w->flush)
            flush_completed(w, -ECANCELED, &ignored);
        else
            finish_request(w, s);
    }
}

int write_buffers_reaped(struct write_buffers *w, bool failed_before, struct dc_err *err)
{
    if (w->failed) {
        write_buffers_stop(w);
        return failed_before ? 0 : -1;
    }
    return w->ready ? w->k.ops->submit(&w->k, err) : 0;
}

static bool is_mostly_idle(const struct write_buffers_load *load)
{
    return load->busy_ns * 100 <= (dc_clock_ns() - load->since_ns) * EARLY_FLUSH_BUSY_PERCENT;
}

void write_buffers_flush_ahead(struct dc_sink *k)
{
    struct write_buffers *w = write_buffers_of(k);

    if (k->in_flight > 0 || w->sync != SYNC_IDLE || w->failed ||
        w->load.bytes < EARLY_FLUSH_BYTES || !is_mostly_idle(&w->load))
        return;
    w->sync = SYNC_AHEAD;
    k->in_flight++;
    queue_request(w, &w->flush);
}

enum dc_sync write_buffers_sync(struct dc_sink *k, struct dc_err *err)
{
    struct write_buffers *w = write_buffers_of(k);

    if (w->sync == SYNC_REQUESTED && k->ops->reap(k, err) != 0)
        return DC_SYNC_FAIL;
    if (w->sync == SYNC_BAD) {
        w->sync = SYNC_IDLE;
        flush_failed(w, w->sync_res, err);
        return DC_SYNC_FAIL;
    }
    if (w->sync == SYNC_OK) {
        w->sync = SYNC_IDLE;
        return DC_SYNC_DONE;
    }
    if (w->sync == SYNC_REQUESTED)
        return DC_SYNC_WAIT;
    if (w->failed) {
        (void)dc_fail(err, DC_DEVICE, 0, "cannot flush after a failed write");
        return DC_SYNC_FAIL;
    }
    w->sync = SYNC_REQUESTED;
    queue_request(w, &w->flush);
    if (k->ops->submit(k, err) == 0)
        return DC_SYNC_WAIT;
    w->sync = SYNC_IDLE;
    return DC_SYNC_FAIL;
}
