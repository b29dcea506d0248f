// SPDX-License-Identifier: Apache-2.0
/*
 * source/fed_source.c - a source whose data and zeros come from other threads.
 *
 * `base` is the offset of the oldest byte in the ring. A seek outside the buffered range
 * discards the ring's contents, and the sender must continue at the new offset.
 *
 * The source becomes ready when a pull first finds the ring empty. Until then, the fill may
 * still seek.
 */
#include "source/fed_source.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "net/wakeup.h"
#include "source/receive_buffer.h"
#include "source/source.h"

struct dc_fed_source {
    /*
     * Protects all fields. The wakeup is signalled with this lock held, but no other lock is
     * taken.
     */
    struct dc_monitor monitor;
    struct source_ring ring;
    uint64_t zeros;     /* Number of zeros that follow the ring's data. */
    uint64_t base, end; /* Next offset to deliver, and end of the range to read. */
    uint64_t total;
    bool ready, ended, closed, begun; /* Once `begun` is set, `total` cannot change. */
    bool asleep;                      /* The fill is waiting for the wakeup. */
    struct dc_err failed;
    char validator[128];
    char head[DC_FED_SOURCE_HEAD_BYTES];
    size_t head_len;
    struct source_push *stage; /* The open pipeline stage, or NULL. */
};

struct source_push {
    struct dc_source src;
    struct dc_fed_source *in;
    struct dc_wakeup wakeup;
};

int dc_fed_source_new(const struct dc_fed_source_start *start, struct dc_fed_source **ret,
                      struct dc_err *err)
{
    dc_autofree struct dc_fed_source *in = calloc(1, sizeof *in);

    assert(start->head_len <= DC_FED_SOURCE_HEAD_BYTES &&
           start->buffer_bytes > start->head_len);
    if (!in || source_ring_init(&in->ring, start->buffer_bytes) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "buffer of an upload");
    dc_monitor_init(&in->monitor);
    in->total = start->total;
    in->end = UINT64_MAX;
    (void)snprintf(in->validator, sizeof in->validator, "%s", start->validator);
    if (start->head_len > 0) {
        memcpy(in->head, start->head, start->head_len);
        in->head_len = start->head_len;
        (void)source_ring_put(&in->ring, start->head, start->head_len);
        in->begun = true;
    }
    *ret = dc_steal(in);
    return 0;
}

void dc_fed_source_free(struct dc_fed_source *in)
{
    if (!in)
        return;
    assert(!in->stage);
    source_ring_done(&in->ring);
    dc_monitor_done(&in->monitor);
    free(in);
}

/* --- Called with the lock held --- */

static uint64_t get_wanted_offset(const struct dc_fed_source *in)
{
    return in->base + in->ring.len + in->zeros;
}

static void wake_fill(struct dc_fed_source *in)
{
    if (in->stage && in->asleep)
        dc_wakeup_signal(&in->stage->wakeup);
    in->asleep = false;
}

static void copy_state(const struct dc_fed_source *in, struct dc_fed_source_state *ret)
{
    *ret = (struct dc_fed_source_state){.wanted = get_wanted_offset(in),
                                        .total = in->total,
                                        .ready = in->ready && !in->closed,
                                        .ended = in->ended,
                                        .closed = in->closed};
}

static void save_head_bytes(struct dc_fed_source *in, uint64_t off, const char *data,
                            size_t len)
{
    if (off != in->head_len || in->head_len == sizeof in->head)
        return;
    size_t n = DC_MIN(len, sizeof in->head - in->head_len);
    memcpy(in->head + in->head_len, data, n);
    in->head_len += n;
}

/* Buffers as much data as fits, and returns the byte count. */
static size_t put_some(struct dc_fed_source *in, const char *data, size_t len)
{
    size_t n = DC_MIN(len, in->ring.cap - in->ring.len);

    if (n == 0 || in->zeros > 0)
        return 0;
    save_head_bytes(in, get_wanted_offset(in), data, n);
    (void)source_ring_put(&in->ring, data, n);
    in->begun = true;
    wake_fill(in);
    return n;
}

static int check_put(const struct dc_fed_source *in, uint64_t off, uint64_t len,
                     struct dc_err *err)
{
    uint64_t end;

    if (off != get_wanted_offset(in))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "byte %" PRIu64 " was sent, but byte %" PRIu64 " is expected next", off,
                       get_wanted_offset(in));
    if (!dc_add(off, len, &end) || (in->total > 0 && end > in->total) || end > INT64_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the upload's declared size is %" PRIu64 " bytes, but more were sent",
                       in->total);
    if (len > 0 && in->ended)
        return dc_fail(err, DC_BAD_INPUT, 0, "the upload already ended at byte %" PRIu64,
                       get_wanted_offset(in));
    return 0;
}

/* --- Called by senders --- */

void dc_fed_source_get_state(struct dc_fed_source *in, struct dc_fed_source_state *ret)
{
    dc_monitor_lock(&in->monitor);
    copy_state(in, ret);
    dc_monitor_unlock(&in->monitor);
}

void dc_fed_source_wait_ready(struct dc_fed_source *in, uint32_t ms)
{
    uint64_t until = dc_clock_ns() + ms * DC_NS_PER_MS;

    dc_monitor_lock(&in->monitor);
    while (!in->ready && !in->closed && dc_monitor_wait_until(&in->monitor, until))
        continue;
    dc_monitor_unlock(&in->monitor);
}

void dc_fed_source_wait_offset(struct dc_fed_source *in, uint64_t off, uint32_t ms)
{
    uint64_t until = dc_clock_ns() + ms * DC_NS_PER_MS;

    dc_monitor_lock(&in->monitor);
    while (get_wanted_offset(in) < off && !in->closed &&
           dc_monitor_wait_until(&in->monitor, until))
        continue;
    dc_monitor_unlock(&in->monitor);
}

int dc_fed_source_set_total(struct dc_fed_source *in, uint64_t total, struct dc_err *err)
{
    int rc = 0;

    dc_monitor_lock(&in->monitor);
    if (!in->begun && in->total == 0)
        in->total = total;
    else if (in->total != total)
        rc = dc_fail(err, DC_PRECONDITION, 0,
                     "the upload started with a total size of %" PRIu64
                     " bytes (0 means unknown), but this request declares %" PRIu64
                     "; resume with the same data, or start over",
                     in->total, total);
    dc_monitor_unlock(&in->monitor);
    return rc;
}

/* Writes one whole buffer. Returns false on a timeout, seek or close. The lock must be held. */
static bool put_piece(struct dc_fed_source *in, const struct iovec *piece, uint64_t until)
{
    size_t done = 0;
    bool more = true;

    while (more && done < piece->iov_len && !in->closed) {
        uint64_t at = get_wanted_offset(in);
        size_t n = put_some(in, (const char *)piece->iov_base + done, piece->iov_len - done);

        done += n;
        more = n > 0 ||
               (dc_monitor_wait_until(&in->monitor, until) && get_wanted_offset(in) == at);
    }
    return done == piece->iov_len;
}

int dc_fed_source_put_pieces(struct dc_fed_source *in, uint64_t off, const struct iovec *pieces,
                             size_t n, uint32_t ms, struct dc_fed_source_state *ret,
                             struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + ms * DC_NS_PER_MS;
    size_t len = 0;

    for (size_t i = 0; i < n; i++)
        len += pieces[i].iov_len;
    dc_monitor_lock(&in->monitor);
    int rc = check_put(in, off, len, err);
    for (size_t i = 0; rc == 0 && i < n && put_piece(in, &pieces[i], until);)
        i++;
    if (rc == 0)
        copy_state(in, ret);
    dc_monitor_wake_all(&in->monitor); /* Other senders may be waiting for this offset. */
    dc_monitor_unlock(&in->monitor);
    return rc;
}

int dc_fed_source_put(struct dc_fed_source *in, uint64_t off, const void *data, size_t len,
                      uint32_t ms, struct dc_fed_source_state *ret, struct dc_err *err)
{
    const struct iovec piece = {(void *)(uintptr_t)data, len};

    return dc_fed_source_put_pieces(in, off, &piece, 1, ms, ret, err);
}

int dc_fed_source_put_zeros(struct dc_fed_source *in, uint64_t off, uint64_t len,
                            struct dc_err *err)
{
    dc_monitor_lock(&in->monitor);
    int rc = check_put(in, off, len, err);
    if (rc == 0 && len > 0) {
        if (off == in->head_len) /* The rest of `head` is still zeroed. */
            in->head_len = (size_t)DC_MIN(off + len, sizeof in->head);
        in->zeros += len;
        in->begun = true;
        wake_fill(in);
        dc_monitor_wake_all(&in->monitor); /* Other senders may be waiting for this offset. */
    }
    dc_monitor_unlock(&in->monitor);
    return rc;
}

bool dc_fed_source_wait_zeros(struct dc_fed_source *in, uint32_t ms)
{
    uint64_t until = dc_clock_ns() + ms * DC_NS_PER_MS;

    dc_monitor_lock(&in->monitor);
    while (in->zeros > 0 && !in->closed && dc_monitor_wait_until(&in->monitor, until))
        continue;
    const bool consumed = in->zeros == 0 && !in->closed;
    dc_monitor_unlock(&in->monitor);
    return consumed;
}

int dc_fed_source_end(struct dc_fed_source *in, struct dc_err *err)
{
    int rc = 0;

    dc_monitor_lock(&in->monitor);
    if (in->total > 0 && get_wanted_offset(in) < in->total)
        rc = dc_fail(err, DC_BAD_INPUT, 0,
                     "the upload ended at byte %" PRIu64 ", but its declared size is %" PRIu64
                     "; resume from there, or start over",
                     get_wanted_offset(in), in->total);
    if (rc == 0) {
        in->ended = true;
        wake_fill(in);
    }
    dc_monitor_unlock(&in->monitor);
    return rc;
}

void dc_fed_source_fail(struct dc_fed_source *in, const struct dc_err *why)
{
    dc_monitor_lock(&in->monitor);
    in->failed = *why;
    wake_fill(in);
    dc_monitor_unlock(&in->monitor);
}

size_t dc_fed_source_copy_head(struct dc_fed_source *in, void *to, size_t cap)
{
    dc_monitor_lock(&in->monitor);
    bool all = in->head_len == sizeof in->head;
    size_t n = all ? DC_MIN(cap, in->head_len) : 0;
    memcpy(to, in->head, n);
    dc_monitor_unlock(&in->monitor);
    return n;
}

/* --- Called on the fill's event loop --- */

static void set_source_info(struct source_push *s)
{
    struct dc_fed_source *in = s->in;

    s->src.has_info = true;
    s->src.info.served_bytes = in->total;
    s->src.info.seekable = in->total > 0;
    if (in->total > 0)
        (void)snprintf(s->src.info.validator, sizeof s->src.info.validator, "%s",
                       in->validator);
}

static enum dc_pull handle_empty_ring(struct source_push *s)
{
    struct dc_fed_source *in = s->in;

    if (in->ended || in->base >= in->end) {
        set_source_info(s);
        return DC_PULL_END;
    }
    in->asleep = true;
    if (!in->ready)
        dc_monitor_wake_all(&in->monitor);
    in->ready = true;
    return DC_PULL_WAIT;
}

static enum dc_pull pull_locked(struct source_push *s, struct dc_span *span, struct dc_err *err)
{
    struct dc_fed_source *in = s->in;

    if (in->failed.kind != DC_OK) {
        *err = in->failed;
        return DC_PULL_FAIL;
    }
    size_t cap = (size_t)DC_MIN(span->cap, in->end - in->base);
    uint64_t n = cap > 0 ? source_ring_take(&in->ring, span->buf, cap) : 0;
    span->kind = n > 0 ? DC_SPAN_DATA : DC_SPAN_ZERO;
    if (n == 0) {
        n = dc_source_zero_span_length(span, DC_MIN(in->zeros, in->end - in->base));
        in->zeros -= n;
    }
    if (n == 0)
        return handle_empty_ring(s);
    set_source_info(s);
    span->off = in->base;
    span->len = n;
    in->base += n;
    s->src.pulled += n;
    dc_monitor_wake_all(&in->monitor);
    return DC_PULL_SPAN;
}

static enum dc_pull push_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_push *s = (struct source_push *)st;

    dc_monitor_lock(&s->in->monitor);
    enum dc_pull got = pull_locked(s, span, err);
    dc_monitor_unlock(&s->in->monitor);
    return got;
}

/* Consumed data is not kept, so after a backward seek the sender must send it again. */
static int push_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct source_push *s = (struct source_push *)st;
    struct dc_fed_source *in = s->in;

    (void)err;
    dc_monitor_lock(&in->monitor);
    if (off >= in->base && off <= get_wanted_offset(in)) {
        uint64_t skip = off - in->base;
        size_t kept = (size_t)DC_MIN(skip, in->ring.len);

        in->ring.at = (in->ring.at + kept) % in->ring.cap;
        in->ring.len -= kept;
        in->zeros -= skip - kept;
    } else {
        in->ring.at = in->ring.len = 0;
        in->zeros = 0;
        in->ended = false;
    }
    in->base = off;
    in->end = len > UINT64_MAX - off ? UINT64_MAX : off + len;
    dc_monitor_wake_all(&in->monitor);
    dc_monitor_unlock(&in->monitor);
    return 0;
}

static void push_close(struct dc_stage *st)
{
    struct source_push *s = (struct source_push *)st;

    dc_monitor_lock(&s->in->monitor);
    s->in->stage = NULL;
    s->in->closed = true;
    dc_monitor_wake_all(&s->in->monitor);
    dc_monitor_unlock(&s->in->monitor);
    dc_wakeup_close(&s->wakeup);
    free(s);
}

#define OPS(text)                                                                 \
    {                                                                             \
        .name = (text), .pull = push_pull, .seek = push_seek, .close = push_close \
    }
static const struct dc_stage_ops upload_ops = OPS("upload");
static const struct dc_stage_ops remote_ops = OPS("remote");

int dc_source_push_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        const struct dc_source_options *options, struct dc_waker waker,
                        struct dc_source **ret, struct dc_err *err)
{
    const struct dc_stage_ops *ops =
        dc_source_has_trait(spec, DC_TRAIT_VOLUME) ? &remote_ops : &upload_ops;

    (void)options; /* This source has its own buffer and never retries. */
    if (dc_broker())
        return dc_broker()->open_inlet(ops->name, &waker, ret, err);
    if (!spec->inlet)
        return dc_fail(err, DC_BAD_INPUT, 0, "the upload source has no input");
    struct source_push *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "upload source");
    s->src.st.ops = ops;
    s->in = spec->inlet;
    if (dc_wakeup_open(&s->wakeup, loop, waker, err) != 0) {
        dc_wakeup_close(&s->wakeup);
        free(s);
        return -1;
    }
    dc_monitor_lock(&s->in->monitor);
    assert(!s->in->stage && !s->in->closed);
    s->in->stage = s;
    dc_monitor_unlock(&s->in->monitor);
    *ret = &s->src;
    return 0;
}
