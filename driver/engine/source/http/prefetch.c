// SPDX-License-Identifier: Apache-2.0
/* source/http/prefetch.c - requests announced ranges, and replays them after a seek. */
#include "source/http/prefetch.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "source/http/http_source.h"
#include "source/http/parallel_ranges.h"

#define RANGE_MAX_BYTES (256 * DC_KIB)
/* After this time and a few round trips, a seek stops waiting and sends its own request. */
enum { WAIT_MS = 1000, WAIT_TRIPS = 10 };
/* The standby response and the seek's own request. */
enum { OTHER_CONNECTIONS = 2 };

static void drop_range(struct http_prefetched *range)
{
    if (range->req)
        dc_http_cancel(range->req);
    free(range->data);
    dc_memory_release(&range->memory);
    *range = (struct http_prefetched){0};
}

static struct http_prefetched *find_range(struct source_http *s, uint64_t off)
{
    for (unsigned i = 0; i < PREFETCH_RANGES; i++) {
        struct http_prefetched *range = &s->prefetch.ranges[i];

        if (range->state != PREFETCH_UNUSED && range->off <= off &&
            off - range->off < range->len)
            return range;
    }
    return NULL;
}

static bool on_head(void *arg, const struct dc_http_head *head)
{
    const struct http_prefetched *range = arg;

    return source_http_check_range(range->owner, head, range->off, range->off + range->len,
                                   &(struct dc_err){0}) == 0;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct http_prefetched *range = arg;

    if (len > range->len - range->received) {
        range->received = 0;
        return DC_HTTP_STOP;
    }
    memcpy(range->data + range->received, data, len);
    range->received += len;
    range->owner->taken += len;
    return DC_HTTP_TAKEN;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct http_prefetched *range = arg;
    struct source_http *s = range->owner;

    (void)status;
    (void)err;
    range->req = NULL;
    range->state = PREFETCH_DONE;
    if (range->is_awaited && s->state == HTTP_PREFETCHING)
        dc_loop_timer_arm(s->loop, &s->retry, 0);
    if (range->received == range->len)
        return;
    drop_range(range);
    s->prefetch.has_failed = true;
}

static void request_range(struct http_prefetched *range)
{
    const struct dc_http_events ev = {
        .head = on_head, .body = on_body, .done = on_done, .arg = range};

    range->state = PREFETCH_REQUESTED;
    range->memory.account = range->owner->options.memory;
    if (dc_memory_grow(&range->memory, range->len, &(struct dc_err){0}) == 0)
        range->data = malloc(range->len);
    if (!range->data ||
        source_http_request_range(range->owner, range->off, range->off + range->len, &ev,
                                  &range->req, &(struct dc_err){0}) != 0)
        drop_range(range);
}

/* Sends the requests that are due, if ranges are known to be cheap. */
static void request_due_ranges(struct source_http *s)
{
    const bool are_ranges_cheap =
        s->options.ranges == DC_RANGES_TRUSTED || s->range_test.state == RANGE_TEST_PASSED;

    for (unsigned i = 0; i < PREFETCH_RANGES; i++) {
        if (s->prefetch.ranges[i].state == PREFETCH_DUE && are_ranges_cheap &&
            !s->prefetch.has_failed)
            request_range(&s->prefetch.ranges[i]);
    }
}

void http_prefetch_add(struct source_http *s, uint64_t off, uint64_t len)
{
    const struct dc_parallel_ranges *parallel = s->options.parallel_ranges;

    if (!parallel || !s->src.info.seekable || s->latency_ms <= DISTANT_MS ||
        len > RANGE_MAX_BYTES || off >= s->total || len > s->total - off ||
        off + len <= http_head_cache_get_reach(s->src.head_cache_bytes) || find_range(s, off))
        return;
    for (unsigned i = 0;
         i < PREFETCH_RANGES && i + OTHER_CONNECTIONS < parallel->max_connections; i++) {
        if (s->prefetch.ranges[i].state != PREFETCH_UNUSED)
            continue;
        s->prefetch.ranges[i] =
            (struct http_prefetched){.owner = s, .state = PREFETCH_DUE, .off = off, .len = len};
        /* Later requests can use these connections. */
        dc_http_keep_connections(s->http, PREFETCH_RANGES + OTHER_CONNECTIONS);
        request_due_ranges(s);
        return;
    }
}

bool http_prefetch_replay(struct source_http *s)
{
    struct http_prefetched *range = find_range(s, s->got);

    request_due_ranges(s);
    if (!range || range->state == PREFETCH_UNUSED)
        return false;
    if (range->state == PREFETCH_REQUESTED && !range->is_awaited) {
        range->is_awaited = true;
        source_http_enter(s, HTTP_PREFETCHING);
        dc_loop_timer_arm(s->loop, &s->retry, WAIT_MS + WAIT_TRIPS * s->latency_ms);
        return true;
    }
    if (range->state != PREFETCH_DONE) {
        drop_range(range);
        return false;
    }
    source_http_set_range_outcome(s, DC_RANGES_JOINED);
    const bool is_replaying = source_http_replay(s, range->data, range->off, range->len);
    if (s->state == HTTP_ENDED || !is_replaying)
        drop_range(range);
    return is_replaying;
}

void http_prefetch_cancel(struct source_http *s)
{
    for (unsigned i = 0; i < PREFETCH_RANGES; i++)
        drop_range(&s->prefetch.ranges[i]);
}
