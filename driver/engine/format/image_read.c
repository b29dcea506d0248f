// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_read.c - delivers an image's zeros, then its clusters in file order, then its
 * partial blocks.
 *
 * Uncompressed clusters are read directly into the caller's buffers. Compressed ones are
 * decompressed by threads, directly into the caller's buffers if those may be kept, and
 * otherwise through a private buffer.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/image_format.h"
#include "format/image_read.h"
#include "net/wakeup.h"

/* A buffer borrowed from the caller. */
struct image_buffer {
    void *buf;
    size_t cap;
};

/* A buffer lent to the upstream stage, which will fill it. */
struct image_request {
    enum {
        REQUEST_GAP,
        REQUEST_DATA,
        REQUEST_PACKED, /* Reads compressed data into a task's input buffer. */
        REQUEST_MARK,   /* No data. The task is ready once the earlier requests complete. */
        REQUEST_IDLE,   /* Lent only to make upstream return an older buffer. */
    } kind;
    void *at; /* The memory to fill, of size `len`. */
    size_t len;
    struct image_buffer whole; /* The caller's buffer that contains `at`, if any. */
    uint64_t guest;            /* Disk offset, for REQUEST_DATA. */
    struct image_task *task;   /* For REQUEST_PACKED and REQUEST_MARK. */
    bool last;                 /* This request completes the task's input. */
};

/* State of one pull. */
struct pull_context {
    struct dc_span *span;
    bool used; /* The stage has taken the caller's buffer. */
};

struct image_read {
    struct dc_stage st;
    const struct dc_image_map *map;
    struct dc_image_read_options options;
    struct dc_wakeup wakeup;
    bool wakeup_open;
    struct unpack_threads *pool; /* Created for the first compressed cluster. */
    unsigned tasks; /* Number of tasks in the pool, or 0 if nothing is compressed. */
    enum { READ_ZEROS, READ_RUNS, READ_MIXED } phase;
    size_t zero; /* Index of the next run of zeros. */
    struct partial_blocks *mixed;

    struct read_order order;
    struct image_limits limits; /* Set on the first pull. */
    size_t cap;                 /* Size of the caller's buffers. */
    bool window;                /* A file range is being read from upstream. */
    bool direct;                /* Upstream keeps and fills our buffers in this range. */
    bool ends_early; /* End the current range early, and read the rest after a new seek. */
    bool ended;      /* Upstream has returned DC_PULL_END. */

    struct image_task *filling; /* The task whose input is being read. */
    size_t filled;              /* Input bytes of `filling` read or requested so far. */
    /* The last compressed sector read, which the next batch may share. */
    uint8_t tail[IMAGE_SHARED_BYTES];
    struct image_task *delivering; /* The completed task whose output is being delivered. */
    size_t given;

    /* An incomplete block, saved between pulls if the caller's buffer cannot be kept. */
    uint8_t *carry;
    size_t carried;

    /* Ring of outstanding requests. The oldest is at index `first`. */
    struct image_request *requests;
    /* `data_requests` counts the requests that expect data. */
    unsigned first, borrowed, requests_max, data_requests;
    struct image_buffer *spare; /* Idle buffers from the caller. Has `st.keeps` + 1 entries. */
    unsigned spares;
    bool up_waits; /* Upstream returned DC_PULL_WAIT during this pull, so its waker will run. */
};

/* In the internal read steps below, DC_PULL_END means "no output yet, take another step". */

/* Minimum size of a decompression task's private output buffer. */

enum { OWN_BYTES = 128 * 1024 };

/* Returns DC_PULL_WAIT to the caller. Set `wake` if nothing else would wake it. */
static enum dc_pull image_wait(struct image_read *f, struct pull_context *t, bool wake)
{
    if (t->used)
        t->span->buf = NULL;
    if (wake)
        dc_wakeup_signal(&f->wakeup);
    return DC_PULL_WAIT;
}

/*
 * Takes a spare buffer, or the one from this pull. Returns false if the caller must supply
 * another.
 */
static bool image_buffer_take(struct image_read *f, struct pull_context *t,
                              struct image_buffer *ret)
{
    if (f->spares > 0) {
        *ret = f->spare[--f->spares];
        return true;
    }
    if (t->used)
        return false;
    t->used = true;
    *ret = (struct image_buffer){t->span->buf, t->span->cap};
    return true;
}

static void return_buffer(struct image_read *f, struct pull_context *t, struct image_buffer b)
{
    if (t->used && b.buf == t->span->buf) {
        t->used = false;
        return;
    }
    assert(f->spares <= f->st.keeps);
    f->spare[f->spares++] = b;
}

/* Returns a span in a previously kept buffer, and keeps this pull's buffer in exchange. */
static enum dc_pull deliver_kept_buffer(struct image_read *f, struct pull_context *t,
                                        const struct dc_span *s)
{
    struct dc_span *span = t->span;

    if (!t->used && span->buf != s->buf) {
        assert(f->spares <= f->st.keeps);
        f->spare[f->spares++] = (struct image_buffer){span->buf, span->cap};
    }
    span->kind = s->kind;
    span->off = s->off;
    span->len = s->len;
    span->buf = s->buf;
    span->cap = s->cap;
    return DC_PULL_SPAN;
}

static int pool_make(struct image_read *f, bool keep, struct dc_err *err)
{
    size_t cluster = f->map->head.cluster_bytes;
    bool direct = keep && cluster <= f->cap;
    struct unpack_threads_spec spec = {
        .head = &f->map->head,
        .threads = unpack_threads_choose_count(f->options.threads),
        .tasks = f->tasks,
        .in_bytes = (size_t)f->limits.in + IMAGE_SHARED_BYTES,
        .out_bytes = direct ? 0 : DC_MAX((size_t)OWN_BYTES, cluster),
        .wakeup = &f->wakeup,
    };

    f->limits.out = direct ? f->cap : spec.out_bytes;
    return unpack_threads_new(&spec, &f->pool, err);
}

/*
 * Starts a decompression task for piece `p`. Returns DC_PULL_SPAN with `f->filling` set, or
 * DC_PULL_WAIT if no task or buffer is free.
 */
static enum dc_pull image_batch_begin(struct image_read *f, struct pull_context *t,
                                      const struct image_piece *p, struct dc_err *err)
{
    struct image_piece batch = *p;

    if (!f->pool) {
        if (pool_make(f, t->span->keep, err) != 0)
            return DC_PULL_FAIL;
        /* Recompute the piece with the pool's output limit. */
        (void)read_order_peek_piece(&f->order, &f->limits, &batch);
    }
    if (!unpack_threads_has_idle_task(f->pool) && !unpack_threads_busy(f->pool)) {
        /*
         * Upstream holds the input buffers of all tasks, and returns them only in exchange for
         * further reads.
         */
        f->ends_early = true;
        return DC_PULL_END;
    }
    if (!unpack_threads_has_idle_task(f->pool))
        return image_wait(f, t, false); /* A decompression thread will wake the caller. */
    struct image_task *task = unpack_threads_take(f->pool, err);
    if (!task)
        return DC_PULL_FAIL;

    struct image_buffer out = {task->own, 0};
    if (!task->own && !image_buffer_take(f, t, &out)) {
        unpack_threads_return_unused(f->pool, task);
        return image_wait(f, t, !f->up_waits);
    }
    task->out = out.buf;
    task->cap = out.cap;
    task->run = batch.run;
    task->runs = batch.runs;
    task->guest = batch.guest;
    task->out_len = (size_t)batch.guest_len;
    task->shared = batch.shared;
    task->len = (size_t)batch.len;
    read_order_advance(&f->order, &batch, batch.len);
    f->filling = task;
    f->filled = 0;
    return DC_PULL_SPAN;
}

/*
 * Queues a fully read task for decompression, after adding the bytes it shares with the
 * previous one.
 */
static void image_batch_end(struct image_read *f, struct image_task *task)
{
    size_t n = DC_MIN(task->len, sizeof f->tail);
    const uint8_t *end = task->in + task->shared + task->len;

    memcpy(task->in, f->tail + sizeof f->tail - task->shared, task->shared);
    memmove(f->tail, f->tail + n, sizeof f->tail - n);
    memcpy(f->tail + sizeof f->tail - n, end - n, n);
    unpack_threads_put(f->pool, task);
}

/*
 * Zero-copy reading, for upstream stages that keep buffers.
 *
 * A buffer is lent upstream for each piece in order: the caller's for data and gaps, and a
 * task's for compressed clusters. Upstream fills them in the same order. After the last piece,
 * idle buffers are lent to get the filled ones back. A seek or DC_PULL_END then releases the
 * idle ones.
 */

static void direct_push(struct image_read *f, const struct image_request *l)
{
    assert(f->borrowed < f->requests_max);
    f->requests[(f->first + f->borrowed++) % f->requests_max] = *l;
    f->data_requests += l->kind != REQUEST_IDLE && l->kind != REQUEST_MARK;
}

static struct image_request direct_pop(struct image_read *f)
{
    struct image_request l = f->requests[f->first];

    f->first = (f->first + 1) % f->requests_max;
    f->borrowed--;
    f->data_requests -= l.kind != REQUEST_IDLE && l.kind != REQUEST_MARK;
    return l;
}

/* Takes back the idle buffers lent upstream, once no more data is expected. */
static void direct_reclaim(struct image_read *f, struct pull_context *t)
{
    while (f->borrowed > 0) {
        struct image_request l = direct_pop(f);

        assert(l.kind == REQUEST_IDLE);
        return_buffer(f, t, l.whole);
    }
}

/* Selects one of the caller's buffers to receive up to `len` bytes. */
static enum dc_pull choose_buffer(struct image_read *f, struct pull_context *t, uint64_t len,
                                  struct image_request *l)
{
    if (!image_buffer_take(f, t, &l->whole))
        return image_wait(f, t, !f->up_waits);
    l->at = l->whole.buf;
    l->len = (size_t)DC_MIN(len, (uint64_t)l->whole.cap);
    return DC_PULL_SPAN;
}

/*
 * Selects an idle buffer once the whole range is requested. Returns DC_PULL_END when all data
 * has arrived.
 */
static enum dc_pull choose_idle_buffer(struct image_read *f, struct pull_context *t,
                                       struct image_request *l)
{
    if (f->data_requests == 0 && (!f->options.whole || f->ended)) {
        direct_reclaim(f, t);
        f->window = false;
        return DC_PULL_END;
    }
    l->kind = REQUEST_IDLE;
    return choose_buffer(f, t, UINT64_MAX, l);
}

/*
 * Selects the next part of the current task's input. Returns DC_PULL_END if it needs no new
 * bytes.
 */
static enum dc_pull choose_task_buffer(struct image_read *f, struct image_request *l)
{
    struct image_task *task = f->filling;
    size_t left = task->len - f->filled;

    l->task = task;
    if (left == 0) {
        l->kind = REQUEST_MARK;
        f->filling = NULL;
        if (f->data_requests > 0)
            direct_push(f, l);
        else
            image_batch_end(f, task);
        return DC_PULL_END;
    }
    l->kind = REQUEST_PACKED;
    l->at = task->in + task->shared + f->filled;
    l->len = DC_MIN(left, f->cap);
    l->last = l->len == left;
    return DC_PULL_SPAN;
}

/*
 * Selects the next buffer to lend upstream. On DC_PULL_SPAN, `*l` is set, and so is `*p` for
 * data and gaps.
 */
static enum dc_pull choose_next_buffer(struct image_read *f, struct pull_context *t,
                                       struct image_request *l, struct image_piece *p,
                                       struct dc_err *err)
{
    if (!f->filling) {
        if (f->ends_early || !read_order_peek_piece(&f->order, &f->limits, p))
            return choose_idle_buffer(f, t, l);
        if (p->kind != IMAGE_PIECE_COMPRESSED) {
            l->kind = p->kind == IMAGE_PIECE_DATA ? REQUEST_DATA : REQUEST_GAP;
            l->guest = p->guest;
            return choose_buffer(f, t, p->len, l);
        }
        enum dc_pull got = image_batch_begin(f, t, p, err);
        if (got != DC_PULL_SPAN)
            return got;
    }
    return choose_task_buffer(f, l);
}

static void direct_commit(struct image_read *f, const struct image_request *l,
                          const struct image_piece *p)
{
    direct_push(f, l);
    if (l->kind == REQUEST_PACKED) {
        f->filled += l->len;
        if (l->last)
            f->filling = NULL;
    } else if (l->kind != REQUEST_IDLE) {
        read_order_advance(&f->order, p, l->len);
    }
}

/* Handles the oldest lent buffer when upstream returns it filled. */
static enum dc_pull direct_complete(struct image_read *f, struct pull_context *t,
                                    struct dc_span *s, struct dc_err *err)
{
    struct image_request l = direct_pop(f);

    if (s->buf != l.at || (l.kind == REQUEST_IDLE && !f->ends_early)) {
        (void)dc_fail(err, DC_INTERNAL, 0, "%s released a buffer out of order",
                      f->st.up->ops->name);
        return DC_PULL_FAIL;
    }
    if (s->len != l.len && l.kind != REQUEST_IDLE)
        return read_order_fail_truncated(&f->order, f->order.pos, err);
    if (l.kind == REQUEST_GAP || l.kind == REQUEST_IDLE) {
        return_buffer(f, t, l.whole);
        return DC_PULL_END;
    }
    if (l.kind == REQUEST_DATA) {
        s->off = l.guest;
        s->cap = l.whole.cap;
        return deliver_kept_buffer(f, t, s);
    }
    if (s->kind == DC_SPAN_ZERO)
        memset(l.at, 0, l.len);
    if (l.last)
        image_batch_end(f, l.task);
    while (f->borrowed > 0 && f->requests[f->first].kind == REQUEST_MARK)
        image_batch_end(f, direct_pop(f).task);
    return DC_PULL_END;
}

/* Performs one step of zero-copy reading. */
static enum dc_pull image_direct_step(struct image_read *f, struct pull_context *t,
                                      struct dc_err *err)
{
    struct image_request l = {0};
    struct image_piece p = {0};
    enum dc_pull got = choose_next_buffer(f, t, &l, &p, err);

    if (got != DC_PULL_SPAN)
        return got;
    struct dc_span s = {.buf = l.at, .cap = l.len, .keep = true};
    got = dc_stage_pull(f->st.up, &s, err);
    f->up_waits = got == DC_PULL_WAIT;
    if (got == DC_PULL_SPAN) {
        direct_commit(f, &l, &p);
        return direct_complete(f, t, &s, err);
    }
    if (got == DC_PULL_WAIT && !s.buf) {
        direct_commit(f, &l, &p);
        return DC_PULL_END; /* Upstream kept the buffer, so try lending another. */
    }
    if (l.kind != REQUEST_PACKED)
        return_buffer(f, t, l.whole);
    if (got == DC_PULL_WAIT)
        return image_wait(f, t, false);
    if (got == DC_PULL_FAIL)
        return got;
    if (f->data_requests > 0 || l.kind != REQUEST_IDLE)
        return read_order_fail_truncated(&f->order, f->order.pos, err);
    f->ended = true;
    return DC_PULL_END;
}

/* Maximum compressed input per task, unless the clusters are very large. */

enum { IN_BYTES = 512 * 1024 };

/* --- Delivering decompressed clusters --- */

/* Copies the next part of a task's private output to the caller's buffer. */
static enum dc_pull copy_task_output(struct image_read *f, struct pull_context *t)
{
    struct image_task *task = f->delivering;
    size_t left = task->out_len - f->given, room = (size_t)f->limits.data;

    if (t->used)
        return image_wait(f, t, true);
    t->span->kind = DC_SPAN_DATA;
    t->span->off = task->guest + f->given;
    t->span->len = DC_MIN(left, room);
    memcpy(t->span->buf, (const char *)task->out + f->given, (size_t)t->span->len);
    f->given += (size_t)t->span->len;
    if (f->given == task->out_len) {
        f->delivering = NULL;
        unpack_threads_release(f->pool, task);
    }
    return DC_PULL_SPAN;
}

/* Delivers decompressed data. Returns DC_PULL_END if none is ready. */
static enum dc_pull deliver_decompressed(struct image_read *f, struct pull_context *t,
                                         struct dc_err *err)
{
    if (f->delivering)
        return copy_task_output(f, t);
    struct image_task *task = f->pool ? unpack_threads_poll_completed(f->pool) : NULL;
    if (!task)
        return DC_PULL_END;
    if (task->err.kind != DC_OK) {
        *err = task->err;
        return DC_PULL_FAIL;
    }
    if (task->own) {
        f->delivering = task;
        f->given = 0;
        return copy_task_output(f, t);
    }
    const struct dc_span s = {.kind = DC_SPAN_DATA,
                              .off = task->guest,
                              .len = task->out_len,
                              .buf = task->out,
                              .cap = task->cap};
    unpack_threads_release(f->pool, task);
    return deliver_kept_buffer(f, t, &s);
}

/* --- Reading without lending buffers upstream --- */

/* Skips a gap, using the caller's buffer as scratch space. */
static enum dc_pull skip_gap(struct image_read *f, struct pull_context *t,
                             const struct image_piece *p, struct dc_err *err)
{
    size_t want = (size_t)DC_MIN(p->len, (uint64_t)t->span->cap);
    struct dc_span s = {.buf = t->span->buf, .cap = want};
    enum dc_pull got = dc_stage_pull(f->st.up, &s, err);

    if (got == DC_PULL_END)
        return read_order_fail_truncated(&f->order, f->order.pos, err);
    if (got != DC_PULL_SPAN)
        return got;
    read_order_advance(&f->order, p, s.len);
    return DC_PULL_END;
}

/* Reads whole blocks of a run, and saves an incomplete one in `f->carry`. */
static enum dc_pull read_data_blocks(struct image_read *f, struct pull_context *t,
                                     const struct image_piece *p, struct dc_err *err)
{
    size_t had = f->carried, block = f->map->block;
    uint64_t room = f->limits.data - had;
    char *buf = t->span->buf;
    struct dc_span s = {.buf = buf + had, .cap = (size_t)DC_MIN(room, p->len)};
    enum dc_pull got = dc_stage_pull(f->st.up, &s, err);

    if (got == DC_PULL_END)
        return read_order_fail_truncated(&f->order, f->order.pos, err);
    if (got != DC_PULL_SPAN)
        return got;
    assert(s.len <= s.cap); /* Without `whole_holes`, a hole fits the buffer. */
    read_order_advance(&f->order, p, s.len);
    if (s.kind == DC_SPAN_ZERO && had == 0 && (s.len % block == 0 || s.len == p->len)) {
        t->span->kind = DC_SPAN_ZERO;
        t->span->off = p->guest;
        t->span->len = s.len;
        return DC_PULL_SPAN;
    }
    if (s.kind == DC_SPAN_ZERO)
        memset(s.buf, 0, (size_t)s.len);
    memcpy(buf, f->carry, had);
    size_t have = had + (size_t)s.len;
    size_t out = s.len == p->len ? have : (size_t)dc_align_down(have, block);
    f->carried = have - out;
    memcpy(f->carry, buf + out, f->carried);
    if (out == 0)
        return DC_PULL_END;
    t->span->kind = DC_SPAN_DATA;
    t->span->off = p->guest - had;
    t->span->len = out;
    return DC_PULL_SPAN;
}

static enum dc_pull read_task_input(struct image_read *f, struct dc_err *err)
{
    struct image_task *task = f->filling;

    while (f->filled < task->len) {
        struct dc_span s = {.buf = task->in + task->shared + f->filled,
                            .cap = task->len - f->filled};
        enum dc_pull got = dc_stage_pull(f->st.up, &s, err);

        if (got == DC_PULL_END)
            return read_order_fail_truncated(&f->order, f->order.pos, err);
        if (got != DC_PULL_SPAN)
            return got;
        if (s.kind == DC_SPAN_ZERO)
            memset(s.buf, 0, (size_t)s.len);
        f->filled += (size_t)s.len;
    }
    f->filling = NULL;
    image_batch_end(f, task);
    return DC_PULL_END;
}

/*
 * Finishes the current range. With `whole`, pulls once more so that upstream stages see the end
 * of the file.
 */
static enum dc_pull finish_window(struct image_read *f, struct pull_context *t,
                                  struct dc_err *err)
{
    if (f->options.whole) {
        struct dc_span s = {.buf = t->span->buf, .cap = t->span->cap};
        enum dc_pull got = dc_stage_pull(f->st.up, &s, err);

        if (got == DC_PULL_SPAN)
            (void)dc_fail(err, DC_CHANGED, 0,
                          "the %s image continues past its end at %" PRIu64 " bytes",
                          f->map->head.format->name, f->map->file_bytes);
        if (got != DC_PULL_END)
            return got == DC_PULL_WAIT ? got : DC_PULL_FAIL;
    }
    f->window = false;
    return DC_PULL_END;
}

static enum dc_pull read_next_piece(struct image_read *f, struct pull_context *t,
                                    struct dc_err *err)
{
    const struct image_limits limits = {UINT64_MAX, f->limits.out, f->limits.in};
    struct image_piece p = {0};
    enum dc_pull got;

    if (f->filling) {
        got = read_task_input(f, err);
        return got == DC_PULL_WAIT ? image_wait(f, t, false) : got;
    }
    bool more = read_order_peek_piece(&f->order, &limits, &p);
    if (more && p.kind == IMAGE_PIECE_COMPRESSED) {
        got = image_batch_begin(f, t, &p, err);
        return got == DC_PULL_SPAN ? DC_PULL_END : got;
    }
    if (t->used)
        return image_wait(f, t, true); /* Get a new buffer from the caller. */
    if (!more)
        return finish_window(f, t, err);
    return p.kind == IMAGE_PIECE_GAP ? skip_gap(f, t, &p, err)
                                     : read_data_blocks(f, t, &p, err);
}

/* --- The stage --- */

/*
 * Returns true if zero-copy reading can start. With `whole`, it must wait until the peeked
 * header has been replayed, and is not used for compressed images, which could force a seek
 * (see `ends_early`).
 */
static bool can_pass_buffer(const struct image_read *f, const struct dc_span *span)
{
    return span->keep && f->st.up->keeps > 0 && f->carried == 0 && !f->filling &&
           (!f->options.whole || (f->tasks == 0 && f->order.pos >= DC_IMAGE_HEAD_BYTES));
}

/* Delivers data runs and compressed clusters. Returns DC_PULL_END after the last one. */
static enum dc_pull runs_pull(struct image_read *f, struct pull_context *t, struct dc_err *err)
{
    for (;;) {
        enum dc_pull got = deliver_decompressed(f, t, err);

        if (got != DC_PULL_END)
            return got;
        if (!f->window) {
            if (!read_order_next_window(&f->order))
                return f->pool && unpack_threads_busy(f->pool) ? image_wait(f, t, false)
                                                               : DC_PULL_END;
            if (!f->options.whole && dc_stage_seek(f->st.up, f->order.pos,
                                                   f->order.pos_end - f->order.pos, err) != 0)
                return DC_PULL_FAIL;
            f->window = true;
            f->direct = f->ends_early = false;
        }
        f->direct = f->direct || can_pass_buffer(f, t->span);
        got = f->direct ? image_direct_step(f, t, err) : read_next_piece(f, t, err);
        if (got != DC_PULL_END)
            return got;
    }
}

static enum dc_pull pull_partial_blocks(struct image_read *f, struct pull_context *t,
                                        struct dc_err *err)
{
    if (f->map->partial == 0)
        return DC_PULL_END;
    if (t->used)
        return image_wait(f, t, true);
    if (!f->mixed && partial_blocks_new(f->st.up, f->map, &f->mixed, err) != 0)
        return DC_PULL_FAIL;
    return partial_blocks_pull(f->mixed, t->span, err);
}

static void limits_set(struct image_read *f, size_t cap)
{
    size_t cluster = f->map->head.cluster_bytes;

    assert(cap >= f->map->block);
    f->cap = cap;
    f->limits = (struct image_limits){
        .data = dc_align_down(cap, f->map->block),
        .out = cluster,
        .in = DC_MAX(2 * cluster, DC_MIN(cap, (size_t)IN_BYTES)),
    };
}

static enum dc_pull read_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct image_read *f = (struct image_read *)st;
    struct pull_context t = {.span = span};

    if (f->cap == 0)
        limits_set(f, span->cap);
    assert(f->cap == span->cap); /* The caller must always use the same buffer size. */
    f->up_waits = false;         /* An earlier wait may already have ended. */
    if (f->phase == READ_ZEROS) {
        if (read_order_take_zeros(f->map, &f->zero, span))
            return DC_PULL_SPAN;
        f->phase = READ_RUNS;
    }
    if (f->phase == READ_RUNS) {
        enum dc_pull got = runs_pull(f, &t, err);

        if (got != DC_PULL_END)
            return got;
        f->phase = READ_MIXED;
    }
    return pull_partial_blocks(f, &t, err);
}

static void read_close(struct dc_stage *st)
{
    struct image_read *f = (struct image_read *)st;

    /* Stop the threads before closing the wakeup that they signal. */
    unpack_threads_free(f->pool);
    if (f->wakeup_open)
        dc_wakeup_close(&f->wakeup);
    partial_blocks_free(f->mixed);
    free(f->carry);
    free(f->requests);
    free(f->spare);
    free(f);
}

static const struct dc_stage_ops read_ops = {
    .name = "image",
    .pull = read_pull,
    .close = read_close,
    .scattered = true,
};

bool dc_image_map_allows_single_pass(const struct dc_image_map *map)
{
    return map->first && map->last && read_order_is_sequential(map);
}

static int check_single_pass(const struct dc_image_map *map, struct dc_err *err)
{
    if (dc_image_map_allows_single_pass(map))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the %s image cannot be read in one pass, because its clusters are shared "
                   "or not aligned with the target's blocks; omit the checksum, or convert the "
                   "image with: qemu-img convert -O qcow2",
                   map->head.format->name);
}

int dc_format_image_open(struct dc_stage *up, const struct dc_image_map *map,
                         const struct dc_image_read_options *options, struct dc_loop *loop,
                         struct dc_waker waker, struct dc_stage **ret, struct dc_err *err)
{
    const unsigned threads = unpack_threads_choose_count(options->threads);
    /*
     * One decompression task for each input buffer being read, one for each thread, and up to
     * four that wait in the queue.
     */
    unsigned tasks =
        dc_image_map_has_compressed(map) ? up->keeps + 1 + threads + DC_MIN(threads, 4u) : 0;
    /* One extra buffer is enough for gaps, because it is always reused first. */
    unsigned keeps = up->keeps + tasks + (up->keeps > 0);

    if (options->whole && check_single_pass(map, err) != 0)
        return -1;
    struct image_read *f = calloc(1, sizeof *f);
    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "image format");
    *f = (struct image_read){.st = {.ops = &read_ops, .up = up, .keeps = keeps},
                             .map = map,
                             .options = *options,
                             .tasks = tasks,
                             .requests_max = up->keeps + tasks + 2};
    read_order_init(&f->order, map, options->whole);
    f->carry = malloc(map->block);
    f->requests = calloc(f->requests_max, sizeof *f->requests);
    f->spare = calloc(f->st.keeps + 1, sizeof *f->spare);
    if (!f->carry || !f->requests || !f->spare) {
        read_close(&f->st);
        return dc_fail(err, DC_NO_MEMORY, 0, "image format");
    }
    f->wakeup_open = true;
    if (dc_wakeup_open(&f->wakeup, loop, waker, err) != 0) {
        read_close(&f->st);
        return -1;
    }
    *ret = &f->st;
    return 0;
}
