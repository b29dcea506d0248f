// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/parallel_ranges.c - the queue of parallel range requests (parts), in file order.
 *
 * The part at the current position writes directly to the receive buffer. Later parts write to
 * the reorder window. One timer drains the window and requests more parts, and another measures
 * throughput.
 */
#include "source/http/parallel_ranges.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "base/err.h"
#include "base/num.h"
#include "decant/log.h"
#include "source/http/http_source.h"
#include "source/http/reorder_window.h"
#include "source/http/request_limit.h"

enum {
    SAMPLE_MS = 20,
    /*
     * Maximum duration of a part at the single-stream rate. Parts are kept short because the
     * connection count can only drop when one ends.
     */
    PART_MAX_MS = 1500,
    /* Minimum duration of a part, which matters near the end of the download. */
    PART_MIN_MS = 200,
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
    /* Delay after a failed part, unless Retry-After specifies a longer one. */
    REFUSED_MS = 1000,
    /*
     * After this many completed parts per connection, assume that the server allows that many
     * connections.
     */
    ROUNDS_TO_CONFIRM = 4,
};
#define PART_MIN_BYTES (256 * DC_KIB)

struct part {
    TAILQ_ENTRY(part) link;
    struct source_parts *parts;
    struct dc_http_req *req; /* NULL once the response has ended, whether complete or not. */
    uint64_t from, got, to;  /* File offsets: start, next byte to receive, end. */
    bool was_retried;

    /* State of the part's latest request. */
    uint64_t request_offset; /* Value of `got` when the request started. */
    uint64_t requested_ms;
    /* When data last arrived, or 0 if none has since the request started or resumed. */
    uint64_t last_data_ms;
    /* The request is paused until the window reaches this offset. 0 if not paused. */
    uint64_t waits_for;
    uint32_t retry_after_s;
    struct dc_err err;
};

struct source_parts {
    struct source_http *owner;
    struct dc_parallel_ranges *shared;
    struct dc_loop_timer measure, queue_timer;
    /* Time and byte counters at the start of the current sample. */
    uint64_t sampled_ms, received, taken;
    /* Smoothed rates of this download, and of all downloads that share its rate limit. */
    uint64_t recent_rate, shared_rate;
    struct throughput_sample sample;

    /* The remaining fields are valid only while has_window() is true. */
    TAILQ_HEAD(, part) queue;
    struct reorder_window window;
    /* Memory reserved for the reorder window, which limits its size. */
    struct dc_memory_charge memory;
    bool was_refused_memory;
    uint64_t next_offset; /* Offset of the first byte not yet requested. */
    uint64_t part_ms;     /* Duration of the slowest recent part, or 0 if none has completed. */
    uint64_t completed;
    struct overlap overlap; /* The start of the first part. */
    size_t min_overlap;     /* Bytes to compare with the stream before parts replace it. */
    /* How long the parts' combined rate has been below half the single-stream rate. */
    uint64_t starved_ms;
    struct dc_err slow_down; /* The 429 or 503 error that is delaying new parts, if any. */
};

static bool has_window(const struct source_parts *p)
{
    return p->shared->active_source == p->owner;
}

/*
 * Schedules queue processing. A timer is used so that a part is never retried or freed inside
 * its own callback.
 */
static void wake_parts(struct source_parts *p)
{
    if (!p->queue_timer.armed)
        dc_loop_timer_arm(p->owner->loop, &p->queue_timer, 0);
}

/* --- A single range request --- */

static bool on_part_head(void *arg, const struct dc_http_head *head)
{
    struct part *part = arg;

    part->retry_after_s = head->retry_after_s;
    return source_http_check_range(part->parts->owner, head, part->got, part->to, &part->err) ==
           0;
}

static size_t deliver_bytes(struct source_http *s, const char *data, size_t len)
{
    const size_t took = source_http_put(s, data, len);

    s->taken += took;
    s->parts->taken += took; /* The sample counted these bytes when they arrived. */
    source_http_set_range_outcome(s, DC_RANGES_JOINED);
    return took;
}

/* Delivers or buffers a part's data, skipping bytes that the stream has already delivered. */
static void store_bytes(struct source_parts *p, uint64_t off, const char *data, size_t len)
{
    struct source_http *s = p->owner;

    if (s->state == HTTP_IN_PARTS && off == s->got)
        (void)deliver_bytes(s, data, len);
    const size_t done = (size_t)DC_MIN(s->got - DC_MIN(s->got, off), (uint64_t)len);
    reorder_window_advance(&p->window, s->got);
    reorder_window_write(&p->window, off + done, data + done, len - done);
}

static enum dc_http_take on_part_body(void *arg, const void *data, size_t len)
{
    struct part *part = arg;
    struct source_parts *p = part->parts;
    const uint64_t now_ms = dc_clock_ms();

    if (len > part->to - part->got) {
        (void)dc_fail(&part->err, DC_UNSUPPORTED, 0,
                      "%s sent more data than the requested range", p->owner->name);
        return DC_HTTP_STOP;
    }
    if (part->got + len > p->owner->got + p->memory.bytes) {
        part->waits_for = DC_MIN(part->to, part->got + len + PART_MIN_BYTES);
        return DC_HTTP_FULL;
    }
    store_bytes(p, part->got, data, len);
    overlap_record(&p->overlap, part->got, data, len);
    part->got += len;
    p->sample.bytes += len;
    p->sample.receiving_ms += part->last_data_ms > 0 ? now_ms - part->last_data_ms : 0;
    part->last_data_ms = now_ms;
    if (part == TAILQ_FIRST(&p->queue))
        wake_parts(p);
    return DC_HTTP_TAKEN;
}

/*
 * Lets a thread receive into the window. Not while the stream runs, because that can overtake
 * the part, and the window then reuses the pages.
 */
static void *find_part_place(void *arg, size_t ahead, size_t *len)
{
    const struct part *part = arg;
    struct source_parts *p = part->parts;
    const struct source_http *s = p->owner;
    const uint64_t off = part->got + ahead, end = DC_MIN(part->to, s->got + p->memory.bytes);

    if (s->state != HTTP_IN_PARTS || part->got < s->got || off >= end)
        return NULL;
    *len = (size_t)DC_MIN(end - off, (uint64_t)*len);
    reorder_window_advance(&p->window, s->got);
    return reorder_window_find_place(&p->window, off, len);
}

static void on_part_done(void *arg, int status, const struct dc_err *err)
{
    struct part *part = arg;
    struct source_parts *p = part->parts;

    (void)status;
    part->req = NULL;
    p->shared->running--;
    if (part->got == part->to) {
        p->part_ms =
            DC_MAX(dc_clock_ms() - part->requested_ms + 1, p->part_ms - p->part_ms / 8);
        p->sample.parts++;
        p->completed++;
    } else if (part->err.kind == DC_OK) {
        part->err = *err;
    }
    wake_parts(p);
}

static void cancel_part(struct part *part)
{
    if (!part->req)
        return;
    dc_http_cancel(dc_steal(part->req));
    part->parts->shared->running--;
}

/* Cancels and frees a part. Returns the next part in the queue. */
static struct part *free_part(struct source_parts *p, struct part *part)
{
    struct part *next = TAILQ_NEXT(part, link);

    cancel_part(part);
    TAILQ_REMOVE(&p->queue, part, link);
    free(part);
    return next;
}

static void restart_clock(struct part *part)
{
    part->requested_ms = dc_clock_ms();
    part->last_data_ms = part->waits_for = 0;
}

/* Requests the part's missing bytes. Errors are stored in `part->err`. */
static void request_part(struct part *part)
{
    const struct dc_http_events ev = {.head = on_part_head,
                                      .body = on_part_body,
                                      .place = find_part_place,
                                      .done = on_part_done,
                                      .arg = part};

    dc_err_clear(&part->err);
    part->retry_after_s = 0;
    part->request_offset = part->got;
    restart_clock(part);
    if (source_http_request_range(part->parts->owner, part->got, part->to, &ev, &part->req,
                                  &part->err) == 0)
        part->parts->shared->running++;
    else
        wake_parts(part->parts);
}

static bool is_throttling_error(const struct dc_err *err)
{
    return dc_err_http_status(err) == 429 || dc_err_http_status(err) == 503;
}

/*
 * Decides whether to request the rest of an incomplete part. Servers may return less than was
 * requested, and among thousands of requests an occasional reset or 500 is normal.
 */
static bool should_retry_part(struct part *part)
{
    const enum dc_err_kind kind = part->err.kind;

    if (kind == DC_OK && part->got > part->request_offset)
        return true;
    if (part->was_retried || is_throttling_error(&part->err) ||
        (kind != DC_REMOTE && kind != DC_TIMEOUT))
        return false;
    part->was_retried = true;
    return true;
}

/* --- The queue of range requests --- */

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

static uint64_t get_window_share(const struct dc_parallel_ranges *a)
{
    return a->window_bytes / (a->other_windows + 1);
}

/* Returns the size to which the window may grow. */
static uint64_t get_memory_limit(const struct source_parts *p)
{
    const struct dc_parallel_ranges *a = p->shared;
    const uint64_t used = a->account ? a->account->used : 0;
    const uint64_t unused =
        p->was_refused_memory ? 0 : a->account_limit - DC_MIN(used, a->account_limit);

    return DC_MIN(get_window_share(a), p->memory.bytes + unused);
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
    p->part_ms = p->completed = p->starved_ms = 0;
    wake_parts(p);
}

static void close_window(struct source_parts *p)
{
    if (!has_window(p))
        return;
    for (struct part *part = TAILQ_FIRST(&p->queue); part;)
        part = free_part(p, part);
    reorder_window_done(&p->window);
    dc_memory_release(&p->memory);
    dc_http_keep_connections(p->owner->http, 0);
    p->shared->active_source = NULL;
}

static void return_to_stream(struct source_parts *p)
{
    struct source_http *s = p->owner;
    const uint64_t now_ms = dc_clock_ms(), until_ms = p->shared->not_before_ms;
    const bool waits = p->slow_down.kind != DC_OK && now_ms < until_ms;

    dc_debug("source", "%s: using a single connection from byte %llu", s->name,
             (unsigned long long)s->got);
    close_window(p);
    p->shared->not_before_ms = DC_MAX(until_ms, now_ms + REFUSED_MS);
    if (s->state == HTTP_IN_PARTS)
        source_http_resume_stream(s, waits ? &p->slow_down : NULL,
                                  waits ? (uint32_t)((until_ms - now_ms + 999) / 1000) : 0);
}

/*
 * Delays new parts after a failure, and reduces the connection count if that seems to be the
 * cause. Servers that limit connections reject, close or ignore the extra ones. After many
 * successful parts, an expired token or signed URL is more likely, and the main stream renews
 * that for all parts.
 */
static void back_off(struct source_parts *p, const struct dc_err *why, uint32_t retry_after_s)
{
    struct dc_parallel_ranges *a = p->shared;
    const uint64_t now_ms = dc_clock_ms();
    const bool is_proven = p->completed >= (uint64_t)ROUNDS_TO_CONFIRM * a->tuner.connections;
    const bool may_pass =
        why->kind == DC_REMOTE || why->kind == DC_TIMEOUT || why->kind == DC_DENIED;

    dc_debug("source", "a range request failed: %s", why->msg);
    if (!is_proven && !may_pass)
        connection_tuner_disable(&a->tuner);
    else if ((!is_proven || is_throttling_error(why)) && now_ms >= a->not_before_ms)
        connection_tuner_halve(&a->tuner);
    p->slow_down = is_throttling_error(why) ? *why : (struct dc_err){0};
    a->not_before_ms = DC_MAX(a->not_before_ms, now_ms + DC_MAX(retry_after_s * UINT64_C(1000),
                                                                (uint64_t)REFUSED_MS));
}

/*
 * Resumes paused parts and retries incomplete ones. If a part has failed permanently, drops it
 * and all later parts. Earlier parts are still delivered.
 */
static void continue_parts(struct source_parts *p)
{
    struct part *part;

    TAILQ_FOREACH(part, &p->queue, link)
    {
        if (part->req && part->waits_for > 0 &&
            part->waits_for <= p->owner->got + p->memory.bytes) {
            restart_clock(part);
            dc_http_resume(part->req);
        }
        if (part->req || part->got == part->to)
            continue;
        if (!should_retry_part(part))
            break;
        request_part(part);
    }
    if (!part)
        return;
    back_off(p, &part->err, part->retry_after_s);
    p->next_offset = part->from;
    while (part)
        part = free_part(p, part);
}

/*
 * Returns the size of the next part: large to save requests, but small enough near the end to
 * keep all connections busy.
 */
static uint64_t choose_part_bytes(const struct source_parts *p)
{
    const struct dc_parallel_ranges *a = p->shared;
    const uint64_t rest = source_http_range_end(p->owner) - p->next_offset,
                   rate = a->tuner.stream_rate;
    uint64_t bytes = DC_MAX(rest / a->tuner.connections, rate * PART_MIN_MS / 1000);

    if (rate > 0) /* Keep the first parts short, so that an unsuccessful trial ends quickly. */
        bytes = DC_MIN(bytes, rate * (p->completed > 0 ? PART_MAX_MS : PART_MAX_MS / 2) / 1000);
    bytes = DC_MIN(bytes, a->part_bytes * get_memory_limit(p) / get_window_share(a));
    return DC_MIN(DC_MIN(DC_MAX(bytes, PART_MIN_BYTES), (uint64_t)a->part_bytes), rest);
}

/*
 * Reserves space in the reorder window for another part, and returns false if there is none.
 * The window advances during a request's round trip, so a part may be requested slightly early.
 * It is paused if its data does not fit yet.
 */
static bool reserve_window(struct source_parts *p, uint64_t bytes)
{
    const struct dc_parallel_ranges *a = p->shared;
    const uint64_t wanted = p->next_offset + bytes - p->owner->got;
    const uint64_t early = p->recent_rate * a->tuner.latency_ms / 1000;

    if (wanted > 2ull * a->tuner.connections * a->part_bytes && !TAILQ_EMPTY(&p->queue))
        return false;
    if (dc_memory_grow(&p->memory, DC_MIN(wanted, get_memory_limit(p)), &(struct dc_err){0}) !=
        0)
        p->was_refused_memory = true;
    return bytes <= p->memory.bytes &&
           wanted <= p->memory.bytes + DC_MIN(early, p->memory.bytes / 4);
}

static unsigned count_receiving(const struct source_parts *p)
{
    return p->shared->running + (p->owner->state == HTTP_RECEIVING);
}

/*
 * Returns how many more bytes the stream should deliver, so that it keeps running while the
 * parts are measured.
 */
static uint64_t choose_lead(const struct source_parts *p)
{
    const struct connection_tuner *tuner = &p->shared->tuner;
    const struct source_http *s = p->owner;
    const bool is_catching_up = s->response.skip > 0 && s->got == s->response.from;
    const uint64_t most = DC_MIN(get_memory_limit(p), source_http_range_end(s) - s->got) / 4;
    const uint64_t lead =
        DC_MIN(tuner->stream_rate * (tuner->latency_ms + 2 * tuner->check_ms) / 1000, most);

    if (is_catching_up)
        return 0;
    return s->max_request_bytes > 0 ? DC_MIN(lead, s->response.end - s->got) : lead;
}

/* The first part repeats the last bytes of the stream's lead, so that both can be compared. */
static void place_first_part(struct source_parts *p)
{
    const uint64_t lead = choose_lead(p);

    p->min_overlap = (size_t)DC_MIN(lead, (uint64_t)sizeof p->overlap.data);
    p->next_offset = p->owner->got + lead - p->min_overlap;
    p->owner->stream_overlap = p->overlap = (struct overlap){.at = p->next_offset};
}

static void request_parts(struct source_parts *p)
{
    const struct source_http *s = p->owner;
    const struct dc_parallel_ranges *a = p->shared;

    if (a->tuner.connections == 1 || dc_clock_ms() < a->not_before_ms)
        return;
    if (s->state == HTTP_RECEIVING && TAILQ_EMPTY(&p->queue))
        place_first_part(p);
    p->next_offset = DC_MAX(p->next_offset, s->got);
    while (p->next_offset < source_http_range_end(s) &&
           count_receiving(p) < a->tuner.connections &&
           count_receiving(p) + http_standby_count_connections(s) < a->max_connections) {
        const uint64_t bytes = choose_part_bytes(p);
        struct part *part = reserve_window(p, bytes) ? malloc(sizeof *part) : NULL;

        if (!part)
            return;
        *part = (struct part){.parts = p,
                              .from = p->next_offset,
                              .got = p->next_offset,
                              .to = p->next_offset + bytes};
        TAILQ_INSERT_TAIL(&p->queue, part, link);
        p->next_offset = part->to;
        request_part(part);
    }
}

/*
 * Moves buffered data to the receive buffer. Pauses the main stream once it reaches data that a
 * part has already received, and has been compared with the first part.
 */
static void deliver_window(struct source_parts *p)
{
    struct source_http *s = p->owner;

    if (s->state == HTTP_RECEIVING &&
        DC_MIN(s->stream_overlap.len, p->overlap.len) < p->min_overlap)
        return;
    for (struct part *part = TAILQ_FIRST(&p->queue); part; part = free_part(p, part)) {
        if (s->state == HTTP_RECEIVING && part->from <= s->got && s->got < part->got)
            source_http_pause_stream(s);
        while (s->state == HTTP_IN_PARTS && s->got < part->got) {
            size_t len = (size_t)(part->got - s->got);
            const char *data = reorder_window_read(&p->window, s->got, &len);

            if (deliver_bytes(s, data, len) < len)
                return;
        }
        /* Let a fully received response finish, so that its connection can be reused. */
        if (s->got < part->to || (part->req && part->got == part->to))
            return;
    }
}

static void process_queue(struct dc_loop_timer *t)
{
    struct source_parts *p = dc_container_of(t, struct source_parts, queue_timer);
    struct source_http *s = p->owner;

    if (!has_window(p))
        return;
    if (overlap_differs(&s->stream_overlap, &p->overlap)) {
        connection_tuner_disable(&p->shared->tuner);
        return_to_stream(p);
        return;
    }
    const bool is_same_stream = s->can_resume && !s->src.switched_mirror;
    if (is_same_stream)
        deliver_window(p);
    if (s->state == HTTP_IN_PARTS && s->got == source_http_range_end(s))
        source_http_enter(s, HTTP_ENDED);
    if (is_same_stream && (s->state == HTTP_IN_PARTS || s->state == HTTP_RECEIVING)) {
        continue_parts(p);
        request_parts(p);
        if (TAILQ_EMPTY(&p->queue) ||
            (s->state == HTTP_RECEIVING && p->shared->tuner.connections == 1))
            return_to_stream(p);
    } else {
        /* Also reached if the stream ended or failed before the parts took over. */
        close_window(p);
    }
    source_http_wake(s);
}

/* --- Measuring throughput --- */

static void cancel_lagging(struct part *part)
{
    cancel_part(part);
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
    const bool is_late = !part->was_retried && p->part_ms > 0 &&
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
    return_to_stream(p);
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
    if (dc_http_is_limited(s->http, p->shared_rate) || dc_http_wait_ms(s->http) > 0)
        sample->blocked_ms = sample->ms;
}

/*
 * Returns true if range requests are known to be cheap. Starts the range test when it is time
 * to try more connections.
 */
static bool test_ranges(struct source_parts *p)
{
    struct source_http *s = p->owner;
    struct http_range_test *test = &s->range_test;

    if (p->shared->tuner.connections > 1 && s->options.ranges == DC_RANGES_TRUSTED)
        return true;
    if (test->state == RANGE_TEST_FAILED) {
        back_off(p, &test->err, test->retry_after_s);
        test->state = RANGE_TEST_DUE;
    } else if (dc_clock_ms() >= p->shared->not_before_ms &&
               (p->shared->tuner.connections > 1 ||
                connection_tuner_wants_more(&p->shared->tuner))) {
        http_range_test_start(s);
    }
    return test->state == RANGE_TEST_PASSED;
}

static void update_connection_count(struct source_parts *p, unsigned most)
{
    struct connection_tuner *width = &p->shared->tuner;
    const unsigned before = width->connections;

    width->latency_ms = p->owner->latency_ms;
    connection_tuner_update(width, &p->sample, count_receiving(p), most);
    if (width->connections != before)
        dc_debug("source", "%s: %u connections; one delivered %llu KiB/s, and %u deliver %llu",
                 p->owner->name, width->connections,
                 (unsigned long long)(width->stream_rate / DC_KIB), before,
                 (unsigned long long)(p->recent_rate / DC_KIB));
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
    if (has_window(p)) {
        if (p->next_offset < source_http_range_end(s) && a->tuner.connections > 1)
            update_connection_count(p, a->max_connections);
        dc_http_keep_connections(s->http, a->tuner.connections + 1 + a->other_connections);
        check_oldest_part(p, now_ms);
        handle_slow_parts(p);
        wake_parts(p);
    } else if (can_have_parts(s)) {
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
                               .queue_timer.fire = process_queue,
                               .memory.account = s->options.parallel_ranges->account};
    TAILQ_INIT(&p->queue);
    s->parts = p;
    (void)receive_buffer_take_full_ms(&s->buffer);
    begin_sample(p, dc_clock_ms());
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
    if (first && first->from <= s->got && first->got > s->got)
        wake_parts(s->parts);
}

bool parallel_ranges_take_over(struct source_http *s)
{
    const struct part *first = s->parts ? TAILQ_FIRST(&s->parts->queue) : NULL;

    if (!first || first->from > s->got || !s->can_resume || s->src.switched_mirror)
        return false;
    source_http_enter(s, HTTP_IN_PARTS);
    wake_parts(s->parts);
    return true;
}

void parallel_ranges_stop(struct source_http *s)
{
    struct source_parts *p = dc_steal(s->parts);

    if (!p)
        return;
    close_window(p);
    dc_loop_timer_disarm(s->loop, &p->measure);
    dc_loop_timer_disarm(s->loop, &p->queue_timer);
    free(p);
}
