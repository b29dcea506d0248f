// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/parallel_ranges.c - measures a download's throughput, and starts and stops its
 * parts.
 */
#include "source/http/parallel_ranges.h"

#include <stdlib.h>

#include "base/err.h"
#include "decant/log.h"
#include "source/http/parts.h"
#include "source/http/request_limit.h"

enum {
    SAMPLE_MS = 20,
    /* A distant download starts with at most one connection for this many bytes. */
    WIDE_BYTES_EACH = 4 << 20,
    /*
     * A wide start needs this much to download, and a stream that would take this many round
     * trips for it. Otherwise the stream overtakes the parts, whose data is then wasted.
     */
    WIDE_MIN_BYTES = 48 << 20,
    WIDE_MIN_TRIPS = 8,
    /* A part lags if it takes this many times as long as the slowest recent part. */
    LAG_FACTOR = 4,
    /*
     * Tolerate this much lag, since recovering from packet loss is cheaper than reconnecting.
     */
    LAG_MIN_MS = 1000,
    SILENT_MS = 5000,
    /* Round trips that a new connection needs for TLS and TCP slow start. */
    WARM_UP_TRIPS = 10,
    /*
     * When parts are slow, resume the paused response only if it can catch up within this time.
     */
    REREAD_MAX_S = 10,
};

static bool can_have_parts(const struct source_http *s)
{
    const struct dc_parallel_ranges *a = s->options.parallel_ranges;
    const uint64_t least = a->tuner.connections > 1
                               ? DC_MIN((uint64_t)4 * a->part_bytes, PARALLEL_MIN_BYTES / 4)
                               : PARALLEL_MIN_BYTES;

    return s->state == HTTP_RECEIVING && s->can_resume && s->src.info.seekable &&
           !s->src.switched_mirror && !s->options.accepts_whole_file &&
           source_http_range_end(s) - s->got >= least && !a->active_source &&
           !s->src.stays_on_one_connection && a->max_connections >= PARALLEL_MIN_CONNECTIONS;
}

/* Starts downloading in parallel, if possible. */
static void open_window(struct source_parts *p)
{
    struct dc_parallel_ranges *a = p->shared;
    const struct source_http *s = p->owner;

    if (a->tuner.connections == 1 || !can_have_parts(s) || dc_clock_ms() < a->not_before_ms ||
        !reorder_window_init(&p->window, s->got, a->window_bytes))
        return;
    a->active_source = s;
    p->was_refused_memory = false;
    p->owner->stream_overlap = p->overlap = (struct overlap){0};
    p->next_offset = s->got;
    p->part_ms = p->part_rate = p->completed = p->starved_ms = 0;
    p->surplus_percent = 100;
    parts_wake(p);
}

/* --- Measuring throughput --- */

static void cancel_lagging(struct part *part)
{
    part_cancel(part);
    (void)dc_fail(&part->err, DC_TIMEOUT, 0, "a part lags behind the others");
}

/* Cancels the oldest part if it is stalled or slow, because it holds up all later parts. */
static void check_oldest_part(struct source_parts *p, uint64_t now_ms)
{
    struct part *part = TAILQ_FIRST(&p->queue);

    if (!part || !part->req || part->waits_for > 0 ||
        dc_http_is_limited(p->owner->http, p->shared_rate))
        return;
    const uint64_t taken_ms = now_ms - part->requested_ms;
    const uint64_t silent_ms = SILENT_MS + p->shared->tuner.latency_ms;
    /* Long parts differ in size, so their duration alone shows nothing. */
    const bool is_slow = !part->is_long || LAG_FACTOR * part_get_rate(part, part->answered_ms) <
                                               p->shared->tuner.stream_rate;
    const bool is_late = !part->was_retried && is_slow && p->part_ms > 0 &&
                         taken_ms > LAG_FACTOR * p->part_ms && taken_ms > LAG_MIN_MS;
    /*
     * If the server sends everything very slowly, there is no completed part to compare with.
     */
    const bool trickles = taken_ms > silent_ms && part->got - part->request_offset < taken_ms;
    if (!is_late && !trickles &&
        now_ms - DC_MAX(part->last_data_ms, part->requested_ms) <= silent_ms)
        return;
    cancel_lagging(part);
}

/*
 * Handles parts that together are much slower than the single stream was. If others have
 * completed, retries the oldest part on a new connection. Otherwise returns to a single stream.
 */
static void handle_slow_parts(struct source_parts *p)
{
    struct source_http *s = p->owner;
    struct connection_tuner *width = &p->shared->tuner;
    struct part *first = TAILQ_FIRST(&p->queue);
    const bool is_starved = s->state == HTTP_IN_PARTS && p->sample.blocked_ms == 0 &&
                            p->recent_rate < width->stream_rate / 2;

    p->starved_ms = is_starved ? p->starved_ms + p->sample.ms : 0;
    if (!first || !first->req ||
        p->starved_ms < LAG_MIN_MS + WARM_UP_TRIPS * width->latency_ms + 2 * width->check_ms)
        return;
    p->starved_ms = 0;
    if (p->completed > 0 && !first->was_retried) {
        cancel_lagging(first);
        return;
    }
    connection_tuner_reset(width);
    if (s->got - s->standby.current.at <= width->stream_rate * REREAD_MAX_S)
        (void)source_http_fall_back(s);
    parts_return_to_stream(p);
}

static void begin_sample(struct source_parts *p, uint64_t now_ms)
{
    p->sampled_ms = now_ms;
    p->received = dc_http_received(p->owner->http);
    p->taken = p->owner->taken;
    p->sample = (struct throughput_sample){0};
    dc_loop_timer_arm(p->owner->loop, &p->measure, SAMPLE_MS);
}

static void end_sample(struct source_parts *p, uint64_t now_ms)
{
    struct source_http *s = p->owner;
    struct throughput_sample *sample = &p->sample;

    sample->ms = DC_MAX(now_ms - p->sampled_ms, UINT64_C(1));
    const uint64_t shared_bytes = dc_http_received(s->http) - p->received;
    p->shared_rate = (7 * p->shared_rate + shared_bytes * 1000 / sample->ms) / 8;
    sample->bytes += s->taken - p->taken;
    if (s->state == HTTP_RECEIVING) {
        sample->stream_ms = sample->ms;
        sample->stream_bytes = s->taken - p->taken;
        sample->receiving_ms += sample->ms;
    }
    sample->blocked_ms = receive_buffer_take_full_ms(&s->buffer);
    p->recent_rate = (7 * p->recent_rate + sample->bytes * 1000 / sample->ms) / 8;
    const struct part *ready = long_parts_find_ready(p);
    if (dc_http_is_limited(s->http, p->shared_rate) || dc_http_wait_ms(s->http) > 0 ||
        (ready && ready->waits_for > 0))
        sample->blocked_ms = sample->ms;
}

static bool may_start_wide(const struct source_parts *p)
{
    return connection_tuner_may_start_wide(&p->shared->tuner) &&
           source_http_range_end(p->owner) - p->owner->got >= WIDE_MIN_BYTES;
}

/*
 * Returns true if range requests are known to be cheap. Starts the range test when it is time
 * to try more connections, which for a distant server is at once.
 */
static bool test_ranges(struct source_parts *p)
{
    struct source_http *s = p->owner;
    struct http_range_test *test = &s->range_test;

    if (p->shared->tuner.connections > 1 && s->options.ranges == DC_RANGES_TRUSTED)
        return true;
    if (test->state == RANGE_TEST_FAILED) {
        parts_back_off(p, &test->err, test->retry_after_s);
        test->state = RANGE_TEST_DUE;
    } else if (dc_clock_ms() >= p->shared->not_before_ms &&
               (p->shared->tuner.connections > 1 ||
                connection_tuner_wants_more(&p->shared->tuner) || may_start_wide(p))) {
        http_range_test_start(s);
    }
    return test->state == RANGE_TEST_PASSED;
}

static void update_connection_count(struct source_parts *p, unsigned most)
{
    struct connection_tuner *width = &p->shared->tuner;
    const unsigned before = width->connections;

    width->latency_ms = p->owner->latency_ms;
    connection_tuner_update(width, &p->sample, parts_count_receiving(p), most);
    if (width->connections != before)
        dc_debug("source", "%s: %u connections; one delivered %llu KiB/s, and %u deliver %llu",
                 p->owner->name, width->connections,
                 (unsigned long long)(width->stream_rate / DC_KIB), before,
                 (unsigned long long)(p->recent_rate / DC_KIB));
}

/* Goes straight to all connections if the server is distant and has passed the range test. */
static void start_wide(struct source_parts *p)
{
    const struct source_http *s = p->owner;
    struct dc_parallel_ranges *a = p->shared;
    const uint64_t rest = source_http_range_end(s) - s->got;
    const uint64_t mean_rate = s->taken * 1000 / (dc_clock_ms() - s->first_response_ms + 1);
    const uint64_t most = DC_MIN(rest / WIDE_BYTES_EACH, (uint64_t)a->max_connections);

    if (may_start_wide(p) && s->range_test.state == RANGE_TEST_PASSED &&
        rest >= WIDE_MIN_TRIPS * (mean_rate * s->latency_ms / 1000) &&
        connection_tuner_start_wide(&a->tuner, mean_rate, (unsigned)most))
        dc_debug("source", "%s: starting with %u connections, because a request takes %llu ms",
                 s->name, a->tuner.connections, (unsigned long long)s->latency_ms);
}

/*
 * While a stream is measured, a reverse proxy reads far ahead, in vain if parts take over. The
 * stream therefore continues in limited requests, unless they would slow it down.
 */
static void limit_slow_stream(struct source_parts *p)
{
    struct source_http *s = p->owner;

    if (s->max_request_bytes > 0 || s->standby.expires_ms > 0 || !http_standby_is_costly(s) ||
        !connection_tuner_allows_limit(&p->shared->tuner,
                                       http_choose_first_request_limit(s->total)))
        return;
    http_range_test_start(s);
    if (s->range_test.state != RANGE_TEST_PASSED)
        return;
    source_http_pause_stream(s);
    source_http_resume_stream(s, NULL, 0);
}

static void on_measure(struct dc_loop_timer *t)
{
    struct source_parts *p = dc_container_of(t, struct source_parts, measure);
    struct source_http *s = p->owner;
    const struct dc_parallel_ranges *a = p->shared;
    const uint64_t now_ms = dc_clock_ms();

    end_sample(p, now_ms);
    if (parts_have_window(p)) {
        if (p->next_offset < source_http_range_end(s) && a->tuner.connections > 1)
            update_connection_count(p, a->max_connections);
        dc_http_keep_connections(s->http, a->tuner.connections + 1 + a->other_connections);
        check_oldest_part(p, now_ms);
        handle_slow_parts(p);
        parts_wake(p);
    } else if (can_have_parts(s)) {
        start_wide(p);
        if (a->tuner.connections == 1)
            update_connection_count(
                p, s->range_test.state == RANGE_TEST_PASSED ? a->max_connections : 1);
        limit_slow_stream(p);
        if (test_ranges(p))
            open_window(p);
    }
    if (s->state != HTTP_ENDED && s->state != HTTP_FAILED)
        begin_sample(p, now_ms);
}

/* --- Called by the HTTP source --- */

static void begin_parts(struct source_http *s)
{
    struct source_parts *p = calloc(1, sizeof *p);

    if (!p) /* Not fatal: the download continues on one connection. */
        return;
    *p = (struct source_parts){.owner = s,
                               .shared = s->options.parallel_ranges,
                               .measure.fire = on_measure,
                               .queue_timer.fire = parts_process_queue,
                               .memory.account = s->options.parallel_ranges->account};
    TAILQ_INIT(&p->queue);
    s->parts = p;
    (void)receive_buffer_take_full_ms(&s->buffer);
    begin_sample(p, dc_clock_ms());
    p->shared->tuner.latency_ms = s->latency_ms;
    /* An earlier read in this fill may already have chosen a connection count. */
    if (test_ranges(p))
        open_window(p);
}

void parallel_ranges_on_pull(struct source_http *s)
{
    if (!s->parts && s->options.parallel_ranges && can_have_parts(s))
        begin_parts(s);
    if (!s->parts || !receive_buffer_has_room(&s->buffer))
        return;
    const struct part *first = TAILQ_FIRST(&s->parts->queue);
    if (first && first->from <= pulled_ranges_skip(&s->any_order.pulled, s->got) &&
        first->got > s->got)
        parts_wake(s->parts);
}

bool parallel_ranges_take_over(struct source_http *s)
{
    const struct part *first = s->parts ? TAILQ_FIRST(&s->parts->queue) : NULL;

    if (!first || first->from > s->got || !s->can_resume || s->src.switched_mirror)
        return false;
    source_http_enter(s, HTTP_IN_PARTS);
    parts_wake(s->parts);
    return true;
}

void parallel_ranges_stop(struct source_http *s)
{
    struct source_parts *p = dc_steal(s->parts);

    if (!p)
        return;
    parts_close_window(p);
    dc_loop_timer_disarm(s->loop, &p->measure);
    dc_loop_timer_disarm(s->loop, &p->queue_timer);
    free(p);
}
