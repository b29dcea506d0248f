// SPDX-License-Identifier: Apache-2.0
/* source/http/part_queue.c - requests a download's parts, and delivers them in file order. */
#include "decant/log.h"
#include "source/http/parts.h"

enum {
    /* Delay after a failed part, unless Retry-After specifies a longer one. */
    REFUSED_MS = 1000,
    /*
     * After this many completed parts per connection, assume that the server allows that many
     * connections.
     */
    ROUNDS_TO_CONFIRM = 4,
};

void parts_close_window(struct source_parts *p)
{
    if (!parts_have_window(p))
        return;
    for (struct part *part = TAILQ_FIRST(&p->queue); part;)
        part = part_free(part);
    reorder_window_done(&p->window);
    dc_memory_release(&p->memory);
    dc_http_keep_connections(p->owner->http, 0);
    p->shared->active_source = NULL;
}

void parts_return_to_stream(struct source_parts *p)
{
    struct source_http *s = p->owner;
    const uint64_t now_ms = dc_clock_ms(), until_ms = p->shared->not_before_ms;
    const bool waits = p->slow_down.kind != DC_OK && now_ms < until_ms;

    dc_debug("source", "%s: using a single connection from byte %llu", s->name,
             (unsigned long long)s->got);
    parts_close_window(p);
    p->shared->not_before_ms = DC_MAX(until_ms, now_ms + REFUSED_MS);
    if (s->state == HTTP_IN_PARTS)
        source_http_resume_stream(s, waits ? &p->slow_down : NULL,
                                  waits ? (uint32_t)((until_ms - now_ms + 999) / 1000) : 0);
}

/*
 * Servers that limit connections reject, close or ignore the extra ones. After many
 * successful parts, an expired token or signed URL is more likely, and the main stream renews
 * that for all parts.
 */
void parts_back_off(struct source_parts *p, const struct dc_err *why, uint32_t retry_after_s)
{
    struct dc_parallel_ranges *a = p->shared;
    const uint64_t now_ms = dc_clock_ms();
    const bool is_proven = p->completed >= (uint64_t)ROUNDS_TO_CONFIRM * a->tuner.connections;
    const bool may_pass =
        why->kind == DC_REMOTE || why->kind == DC_TIMEOUT || why->kind == DC_DENIED;

    dc_debug("source", "a range request failed: %s", why->msg);
    if (!is_proven && !may_pass)
        connection_tuner_disable(&a->tuner);
    else if ((!is_proven || parts_is_throttling_error(why)) && now_ms >= a->not_before_ms)
        connection_tuner_halve(&a->tuner);
    p->slow_down = parts_is_throttling_error(why) ? *why : (struct dc_err){0};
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
        part_resume(part);
        if (!part->req && part->pulled == part->to)
            part_release_window(part);
        if (part->req || part->got == part->to)
            continue;
        if (!part_should_retry(part))
            break;
        part_request(part);
    }
    if (!part)
        return;
    parts_back_off(p, &part->err, part->retry_after_s);
    p->next_offset = part->from;
    while (part)
        part = part_free(part);
}

/*
 * Reserves space in the reorder window for another part, and returns false if there is none.
 * The window advances during a request's round trip, so a part may be requested early. It is
 * paused if its data does not fit yet.
 */
static bool reserve_window(struct source_parts *p, uint64_t bytes)
{
    const struct dc_parallel_ranges *a = p->shared;
    const uint64_t wanted = p->next_offset + bytes - p->owner->got;
    const uint64_t surplus = part_size_get_surplus(p), limit = parts_get_memory_limit(p);
    const uint64_t early = p->recent_rate * a->tuner.latency_ms / 1000;

    if (wanted > 2ull * a->tuner.connections * (a->part_bytes + surplus) &&
        !TAILQ_EMPTY(&p->queue))
        return false;
    if (dc_memory_grow(&p->memory, DC_MIN(wanted, limit - DC_MIN(limit, p->own_bytes)),
                       &(struct dc_err){0}) != 0)
        p->was_refused_memory = true;
    return bytes <= p->memory.bytes && wanted <= p->memory.bytes +
                                                     DC_MIN(early, p->memory.bytes / 4) +
                                                     a->tuner.connections * surplus;
}

unsigned parts_count_receiving(const struct source_parts *p)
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
    const uint64_t most =
        DC_MIN(parts_get_memory_limit(p), source_http_range_end(s) - s->got) / 4;
    const uint64_t lead =
        DC_MIN(tuner->stream_rate * (tuner->latency_ms + 2 * tuner->check_ms) / 1000, most);

    if (is_catching_up)
        return 0;
    return s->max_request_bytes > 0 ? DC_MIN(lead, s->response.end - s->got) : lead;
}

/* The first part repeats the last bytes of the stream's lead, so that both can be compared. */
static void place_first_part(struct source_parts *p)
{
    const struct pulled_ranges *pulled = &p->owner->any_order.pulled;
    const uint64_t lead = choose_lead(p);
    uint64_t bytes = DC_MIN(lead, (uint64_t)sizeof p->overlap.data);

    p->next_offset = pulled_ranges_skip(pulled, p->owner->got + lead - bytes);
    (void)pulled_ranges_has(pulled, p->next_offset, &bytes);
    p->min_overlap = (size_t)bytes;
    p->owner->stream_overlap = p->overlap = (struct overlap){.at = p->next_offset};
}

/* Returns false if there is no room for the part. */
static bool request_next_part(struct source_parts *p)
{
    const bool is_long = long_parts_are_wanted(p);
    const uint64_t from = p->next_offset;
    uint64_t bytes = DC_MIN(is_long ? part_size_choose_long(p) : part_size_choose_short(p),
                            source_http_range_end(p->owner) - from);

    (void)pulled_ranges_has(&p->owner->any_order.pulled, from, &bytes);
    struct part *part = is_long                    ? long_part_new(p, from, from + bytes)
                        : reserve_window(p, bytes) ? part_new(p, from, from + bytes)
                                                   : NULL;
    if (!part)
        return false;
    TAILQ_INSERT_TAIL(&p->queue, part, link);
    p->queued++;
    p->next_offset = part->to;
    part_request(part);
    return true;
}

static void request_parts(struct source_parts *p)
{
    const struct source_http *s = p->owner;
    const struct dc_parallel_ranges *a = p->shared;

    if (a->tuner.connections == 1 || dc_clock_ms() < a->not_before_ms)
        return;
    if (s->state == HTTP_RECEIVING && TAILQ_EMPTY(&p->queue))
        place_first_part(p);
    while (parts_count_receiving(p) < a->tuner.connections &&
           parts_count_receiving(p) + http_standby_count_connections(s) < a->max_connections) {
        p->next_offset =
            pulled_ranges_skip(&s->any_order.pulled, DC_MAX(p->next_offset, s->got));
        if (!(p->next_offset < source_http_range_end(s) ? request_next_part(p)
                                                        : long_parts_split_slowest(p)))
            return;
    }
}

/* Moves a part's data to the receive buffer. Returns false if that is full. */
static bool deliver_part(struct source_parts *p, struct part *part)
{
    struct source_http *s = p->owner;

    while (source_http_skip_pulled(s)) {
        if (s->got >= part->got)
            return true;
        size_t len = (size_t)(part->got - s->got);
        const char *data = reorder_window_read(part_get_window(part), s->got, &len);

        if (parts_deliver(p, data, len) < len)
            break;
    }
    return false;
}

/*
 * Returns true once the stream has reached data that the part has received. A long part also
 * takes over if it keeps up behind the stream, because both would download all of it.
 */
static bool can_replace_stream(const struct part *part)
{
    const uint64_t position = part->parts->owner->got, received = part->got - part->from;

    if (position < part->from || position >= part->to)
        return false;
    return position < part->got ||
           (part->is_long && received >= DC_MAX(position - part->got, PART_MIN_BYTES));
}

/*
 * Moves buffered data to the receive buffer. The main stream is paused only after it has been
 * compared with the first part.
 */
static void deliver_window(struct source_parts *p)
{
    struct source_http *s = p->owner;

    if (s->state == HTTP_RECEIVING && !parts_have_overlap(p))
        return;
    for (struct part *part = TAILQ_FIRST(&p->queue); part; part = part_free(part)) {
        if (s->state == HTTP_RECEIVING && can_replace_stream(part))
            source_http_pause_stream(s);
        if (s->state == HTTP_IN_PARTS && !deliver_part(p, part))
            return;
        /* Let a fully received response finish, so that its connection can be reused. */
        if (s->got < part->to || (part->req && part->got == part->to))
            return;
    }
}

void parts_process_queue(struct dc_loop_timer *t)
{
    struct source_parts *p = dc_container_of(t, struct source_parts, queue_timer);
    struct source_http *s = p->owner;

    if (!parts_have_window(p))
        return;
    if (overlap_differs(&s->stream_overlap, &p->overlap)) {
        connection_tuner_disable(&p->shared->tuner);
        parts_return_to_stream(p);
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
            parts_return_to_stream(p);
    } else {
        /* Also reached if the stream ended or failed before the parts took over. */
        parts_close_window(p);
    }
    if (long_parts_find_ready(p))
        source_http_force_wake(s);
    else
        source_http_wake(s);
}
