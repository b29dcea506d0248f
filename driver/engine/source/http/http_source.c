// SPDX-License-Identifier: Apache-2.0
/* source/http/http_source.c - the state of an HTTP source. */
#include "source/http/http_source.h"

#include <assert.h>

#include "base/num.h"

void source_http_enter(struct source_http *s, enum http_state next)
{
    /* A seek or an error can lead to the other states at any time. */
    assert(next != HTTP_IN_PARTS || s->state == HTTP_RECEIVING);
    assert((next != HTTP_TESTING && next != HTTP_REPLAYING) || s->state == HTTP_REQUESTING);
    s->state = next;
}

bool source_http_reads_forward(const struct source_http *s)
{
    return !s->has_sought || (s->src.reads_forward && s->state != HTTP_ENDED);
}

uint64_t source_http_range_end(const struct source_http *s)
{
    return s->total > 0 ? DC_MIN(s->to, s->total) : s->to;
}

bool source_http_received_all(const struct source_http *s)
{
    return s->state == HTTP_ENDED || s->got == s->to;
}

bool source_http_is_at_pulled(const struct source_http *s)
{
    return pulled_ranges_skip(&s->any_order.pulled, s->got) > s->got;
}

/* A span is contiguous, so the buffer must not hold data from both sides of a skipped range. */
static bool skip_bytes(struct source_http *s, uint64_t len)
{
    if (!receive_buffer_empty(&s->buffer))
        return false;
    s->out = s->got += len;
    pulled_ranges_drop_before(&s->any_order.pulled, s->got);
    return true;
}

bool source_http_skip_pulled(struct source_http *s)
{
    uint64_t len = UINT64_MAX;

    return !pulled_ranges_has(&s->any_order.pulled, s->got, &len) || skip_bytes(s, len);
}

/* Returns true if received bytes must be hashed for comparison after a restart. */
static bool needs_prefix_hash(const struct source_http *s)
{
    return s->from == 0 &&
           (!s->can_resume || s->src.on_etag_change == DC_ETAG_CHANGE_UNDECIDED ||
            s->src.on_etag_change == DC_ETAG_CHANGE_COMPARE);
}

static size_t append_bytes(struct source_http *s, const char *data, size_t len)
{
    const size_t took = receive_buffer_put(&s->buffer, data, len);

    if (needs_prefix_hash(s))
        source_prefix_add(s->prefix, data, took);
    s->got += took;
    return took;
}

size_t source_http_put(struct source_http *s, const char *data, size_t len)
{
    size_t done = 0;

    for (bool fits = true; fits && done < len;) {
        uint64_t n = len - done;
        size_t took = 0;

        if (!pulled_ranges_has(&s->any_order.pulled, s->got, &n))
            took = append_bytes(s, data + done, (size_t)n);
        else if (skip_bytes(s, n))
            took = (size_t)n;
        fits = took == n;
        done += took;
    }
    s->src.buffered = s->got - s->out;
    if (done < len)
        s->response.rate.was_full = true;
    if (s->response.rate.trickles == 0)
        s->src.wait_reason[0] = '\0';
    return done;
}

bool source_http_replay(struct source_http *s, const char *data, uint64_t off, size_t len)
{
    const uint64_t end = DC_MIN(off + len, s->to);

    if (s->got >= end)
        return false;
    (void)source_http_put(s, data + (s->got - off), (size_t)(end - s->got));
    if (s->got == source_http_range_end(s))
        source_http_enter(s, HTTP_ENDED);
    else if (s->got < end)
        source_http_enter(s, HTTP_REPLAYING);
    return s->state != HTTP_REQUESTING;
}

void source_http_force_wake(struct source_http *s)
{
    if (s->wanted == 0)
        return;
    s->wanted = 0;
    s->waker.wake(s->waker.arg);
}

void source_http_wake(struct source_http *s)
{
    if (s->state == HTTP_FAILED || source_http_received_all(s) ||
        receive_buffer_ready(&s->buffer, s->wanted) ||
        (source_http_is_at_pulled(s) && !receive_buffer_empty(&s->buffer)))
        source_http_force_wake(s);
}

void source_http_record_latency(struct source_http *s, uint64_t requested_ms)
{
    const uint64_t now_ms = dc_clock_ms(), waited_ms = now_ms - requested_ms + 1;

    if (s->latency_ms == 0)
        s->first_response_ms = now_ms;
    s->latency_ms = s->latency_ms > 0 ? DC_MIN(s->latency_ms, waited_ms) : waited_ms;
}

int source_http_check_end(const struct source_http *s, struct dc_err *err)
{
    if (!s->needs_provable_end || !s->lacks_provable_end)
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "%s is sent without a Content-Length, so a lost connection would look like "
                   "the end of the file; specify its checksum",
                   s->name);
}
