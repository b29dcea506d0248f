// SPDX-License-Identifier: Apache-2.0
/* source/receive_buffer.c - buffers received data until it is pulled. */
#include "source/receive_buffer.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"

/* --- Ring buffer --- */

int source_ring_init(struct source_ring *r, size_t cap)
{
    *r = (struct source_ring){.data = malloc(cap), .cap = cap};
    return r->data ? 0 : -1;
}

void source_ring_done(struct source_ring *r)
{
    free(r->data);
    *r = (struct source_ring){0};
}

int source_ring_resize(struct source_ring *r, size_t cap)
{
    struct source_ring other;

    assert(cap >= r->len);
    if (source_ring_init(&other, cap) != 0)
        return -1;
    other.len = source_ring_take(r, other.data, cap);
    source_ring_done(r);
    *r = other;
    return 0;
}

bool source_ring_put(struct source_ring *r, const void *data, size_t len)
{
    if (len > r->cap - r->len)
        return false;

    size_t end = (r->at + r->len) % r->cap;
    size_t first = DC_MIN(len, r->cap - end);
    memcpy(r->data + end, data, first);
    memcpy(r->data, (const char *)data + first, len - first);
    r->len += len;
    return true;
}

size_t source_ring_take(struct source_ring *r, void *to, size_t cap)
{
    size_t n = DC_MIN(cap, r->len), first = DC_MIN(n, r->cap - r->at);

    memcpy(to, r->data + r->at, first);
    memcpy((char *)to + first, r->data, n - first);
    r->len -= n;
    /* Rewind an empty ring, to reuse memory that is in the CPU cache. */
    r->at = r->len > 0 ? (r->at + n) % r->cap : 0;
    return n;
}

/* --- Receive buffer --- */

int receive_buffer_init(struct receive_buffer *in, size_t ring_bytes, unsigned keeps)
{
    *in = (struct receive_buffer){.keeps = keeps};
    if (source_ring_init(&in->ring, ring_bytes) != 0)
        return -1;
    in->kept = calloc((size_t)keeps + 1, sizeof *in->kept);
    return in->kept ? 0 : -1;
}

void receive_buffer_done(struct receive_buffer *in)
{
    source_ring_done(&in->ring);
    free(in->kept);
    *in = (struct receive_buffer){0};
}

void receive_buffer_reset(struct receive_buffer *in)
{
    in->ring.at = in->ring.len = 0;
    in->n = in->at = in->full = 0;
    in->keeping = false;
    in->full_since_ns = 0;
}

/* Returns the i-th oldest borrowed buffer. */
static struct dc_span *get_kept_buffer(const struct receive_buffer *in, unsigned i)
{
    return &in->kept[(in->at + i) % (in->keeps + 1)];
}

static size_t get_kept_space(const struct receive_buffer *in)
{
    const struct dc_span *span = get_kept_buffer(in, in->full);

    return in->full < in->n ? span->cap - (size_t)span->len : 0;
}

static void advance_kept_buffer(struct receive_buffer *in, size_t n)
{
    struct dc_span *span = get_kept_buffer(in, in->full);

    span->len += n;
    if (span->len == span->cap)
        in->full++;
}

static size_t fill_kept_buffers(struct receive_buffer *in, const char *data, size_t len)
{
    size_t taken = 0;

    while (taken < len && in->full < in->n) {
        struct dc_span *span = get_kept_buffer(in, in->full);
        size_t room = get_kept_space(in);
        size_t n = DC_MIN(len - taken, room);

        memcpy((char *)span->buf + span->len, data + taken, n);
        taken += n;
        advance_kept_buffer(in, n);
    }
    return taken;
}

static void count_full_time(struct receive_buffer *in, bool is_full)
{
    if (!is_full && in->full_since_ns == 0)
        return;
    const uint64_t now_ns = dc_clock_ns();
    in->full_ns += in->full_since_ns > 0 ? now_ns - in->full_since_ns : 0;
    in->full_since_ns = is_full ? now_ns : 0;
}

uint64_t receive_buffer_take_full_ms(struct receive_buffer *in)
{
    count_full_time(in, in->full_since_ns > 0);
    const uint64_t ms = in->full_ns / DC_NS_PER_MS;
    in->full_ns %= DC_NS_PER_MS;
    return ms;
}

size_t receive_buffer_put(struct receive_buffer *in, const void *data, size_t len)
{
    size_t n = DC_MIN(len, in->ring.cap - in->ring.len);

    if (in->keeping)
        n = fill_kept_buffers(in, data, len);
    else
        (void)source_ring_put(&in->ring, data, n);
    count_full_time(in, n < len);
    return n;
}

bool receive_buffer_has_room(const struct receive_buffer *in)
{
    return in->keeping ? in->full < in->n : in->ring.len <= in->ring.cap / 2;
}

bool receive_buffer_empty(const struct receive_buffer *in)
{
    return in->ring.len == 0 && (in->n == 0 || get_kept_buffer(in, 0)->len == 0);
}

bool receive_buffer_ready(const struct receive_buffer *in, size_t enough)
{
    return in->keeping ? in->full > 0 : in->ring.len >= enough;
}

size_t receive_buffer_min_pull_bytes(const struct receive_buffer *in,
                                     const struct dc_span *span)
{
    return DC_MIN(span->cap, in->ring.cap / 2);
}

/* Moves data from the ring into the borrowed buffers. */
static void ring_drain(struct receive_buffer *in)
{
    while (in->ring.len > 0 && in->full < in->n) {
        struct dc_span *span = get_kept_buffer(in, in->full);
        size_t room = get_kept_space(in);

        advance_kept_buffer(in,
                            source_ring_take(&in->ring, (char *)span->buf + span->len, room));
    }
}

static bool pull_kept_buffer(struct receive_buffer *in, struct dc_span *span, bool last)
{
    bool ready = in->full > 0 || (last && !receive_buffer_empty(in));

    in->keeping = true;
    if (!ready && in->n == in->keeps)
        return false;
    *get_kept_buffer(in, in->n) =
        (struct dc_span){.buf = span->buf, .cap = span->cap, .keep = true};
    in->n++;
    ring_drain(in);

    struct dc_span *oldest = get_kept_buffer(in, 0);
    if (in->full == 0 && !(last && oldest->len > 0)) {
        span->buf = NULL;
        return false;
    }
    *span = *oldest; /* Its kind is already DC_SPAN_DATA. */
    in->full -= in->full > 0;
    in->at = (in->at + 1) % (in->keeps + 1);
    in->n--;
    return true;
}

bool receive_buffer_pull(struct receive_buffer *in, struct dc_span *span, bool last)
{
    size_t enough = receive_buffer_min_pull_bytes(in, span);

    if (span->keep && in->keeps > 0)
        return pull_kept_buffer(in, span, last);
    if (in->ring.len < enough && !(last && in->ring.len > 0))
        return false;
    span->kind = DC_SPAN_DATA;
    span->len = source_ring_take(&in->ring, span->buf, span->cap);
    return true;
}
