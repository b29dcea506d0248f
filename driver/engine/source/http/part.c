// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/part.c - one of the parallel range requests of a download.
 *
 * The part at the source's position writes directly to the receive buffer. Later parts write to
 * a window, and are paused while that has no room.
 */
#include <stdlib.h>

#include "base/err.h"
#include "source/http/parts.h"

/* The rate of a shorter response may be that at which a socket's buffer was emptied. */
enum { RATE_MIN_MS = 100 };

void parts_wake(struct source_parts *p)
{
    if (!p->queue_timer.armed)
        dc_loop_timer_arm(p->owner->loop, &p->queue_timer, 0);
}

/* --- The part's window --- */

struct reorder_window *part_get_window(struct part *part)
{
    return part->is_long ? &part->own_window : &part->parts->window;
}

static uint64_t get_window_start(const struct part *part)
{
    const uint64_t position = part->parts->owner->got;

    return part->is_long ? DC_MAX(part->pulled, position) : position;
}

static uint64_t get_window_end(const struct part *part)
{
    return get_window_start(part) +
           (part->is_long ? part->own_memory.bytes : part->parts->memory.bytes);
}

void part_release_window(struct part *part)
{
    if (!part->own_window.memory)
        return;
    part->parts->own_bytes -= part->own_memory.bytes;
    reorder_window_done(&part->own_window);
    dc_memory_release(&part->own_memory);
}

void parts_count_delivered(struct source_parts *p, size_t len)
{
    p->owner->taken += len;
    p->taken += len; /* The sample counted these bytes when they arrived. */
    source_http_set_range_outcome(p->owner, DC_RANGES_JOINED);
}

size_t parts_deliver(struct source_parts *p, const char *data, size_t len)
{
    const size_t took = source_http_put(p->owner, data, len);

    parts_count_delivered(p, took);
    return took;
}

/* Delivers or buffers a part's data, skipping bytes that the stream has already delivered. */
static void store_bytes(struct part *part, const char *data, size_t len)
{
    const struct source_http *s = part->parts->owner;
    const uint64_t off = part->got;

    if (s->state == HTTP_IN_PARTS && off == s->got)
        (void)parts_deliver(part->parts, data, len);
    const size_t done = (size_t)DC_MIN(s->got - DC_MIN(s->got, off), (uint64_t)len);
    reorder_window_advance(part_get_window(part), get_window_start(part));
    reorder_window_write(part_get_window(part), off + done, data + done, len - done);
}

/* --- The response --- */

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct part *part = arg;
    struct source_http *s = part->parts->owner;

    part->retry_after_s = head->retry_after_s;
    part->answered_ms = dc_clock_ms();
    if (source_http_check_range(s, head, part->got, part->request_end, &part->err) != 0)
        return false;
    /* A reused connection answers sooner, but among so many responses, one proves nothing. */
    const uint64_t waited_ms = part->answered_ms - part->requested_ms + 1;
    s->latency_ms -= (s->latency_ms - DC_MIN(s->latency_ms, waited_ms)) / 8;
    return true;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct part *part = arg;
    struct source_parts *p = part->parts;
    const uint64_t now_ms = dc_clock_ms();

    if (len > part->request_end - part->got) {
        (void)dc_fail(&part->err, DC_UNSUPPORTED, 0,
                      "%s sent more data than the requested range", p->owner->name);
        return DC_HTTP_STOP;
    }
    len = (size_t)DC_MIN((uint64_t)len, part->to - part->got);
    if (part->got + len > get_window_end(part)) {
        part->waits_for = DC_MIN(part->to, part->got + len + PART_MIN_BYTES);
        return DC_HTTP_FULL;
    }
    store_bytes(part, data, len);
    overlap_record(&p->overlap, part->got, data, len);
    part->got += len;
    p->sample.bytes += len;
    p->sample.receiving_ms += part->last_data_ms > 0 ? now_ms - part->last_data_ms : 0;
    part->last_data_ms = now_ms;
    if (part->is_long || part == TAILQ_FIRST(&p->queue))
        parts_wake(p);
    return part->got == part->to && part->to < part->request_end ? DC_HTTP_STOP : DC_HTTP_TAKEN;
}

/*
 * Lets a thread receive into the window. Not while the stream runs, because that can overtake
 * the part, and the window then reuses the pages.
 */
static void *find_place(void *arg, size_t ahead, size_t *len)
{
    struct part *part = arg;
    const struct source_http *s = part->parts->owner;
    const uint64_t off = part->got + ahead, end = DC_MIN(part->to, get_window_end(part));

    if (s->state != HTTP_IN_PARTS || part->got < s->got || off >= end)
        return NULL;
    *len = (size_t)DC_MIN(end - off, (uint64_t)*len);
    reorder_window_advance(part_get_window(part), get_window_start(part));
    return reorder_window_find_place(part_get_window(part), off, len);
}

uint64_t part_get_rate(const struct part *part, uint64_t since_ms)
{
    return (part->got - part->request_offset) * 1000 / (dc_clock_ms() - since_ms + 1);
}

static void count_completed(const struct part *part)
{
    struct source_parts *p = part->parts;
    const uint64_t now_ms = dc_clock_ms();

    p->part_ms = DC_MAX(now_ms - part->requested_ms + 1, p->part_ms - p->part_ms / 8);
    p->sample.parts++;
    p->completed++;
    p->part_rate = part_get_rate(part, part->answered_ms);
    if (now_ms - part->answered_ms >= RATE_MIN_MS) {
        p->sample.part_bytes += part->got - part->request_offset;
        p->sample.part_ms += now_ms - part->answered_ms;
    }
    if (!part->is_long)
        part_size_adapt_surplus(p, p->part_rate);
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct part *part = arg;

    (void)status;
    part->req = NULL;
    part->parts->shared->running--;
    if (part->got == part->to)
        count_completed(part);
    else if (part->err.kind == DC_OK)
        part->err = *err;
    parts_wake(part->parts);
}

/* --- The request --- */

static void restart_clock(struct part *part)
{
    part->requested_ms = dc_clock_ms();
    part->last_data_ms = part->waits_for = 0;
}

void part_request(struct part *part)
{
    const struct dc_http_events ev = {
        .head = on_head, .body = on_body, .place = find_place, .done = on_done, .arg = part};

    dc_err_clear(&part->err);
    part->retry_after_s = 0;
    part->answered_ms = 0;
    part->request_offset = part->got;
    part->request_end = part->to;
    restart_clock(part);
    if (source_http_request_range(part->parts->owner, part->got, part->to, &ev, &part->req,
                                  &part->err) == 0)
        part->parts->shared->running++;
    else
        parts_wake(part->parts);
}

void part_resume(struct part *part)
{
    if (!part->req || part->waits_for == 0 ||
        DC_MIN(part->waits_for, part->to) > get_window_end(part))
        return;
    restart_clock(part);
    dc_http_resume(part->req);
}

bool parts_is_throttling_error(const struct dc_err *err)
{
    return dc_err_http_status(err) == 429 || dc_err_http_status(err) == 503;
}

/*
 * Servers may return less than was requested, and among thousands of requests an occasional
 * reset or 500 is normal.
 */
bool part_should_retry(struct part *part)
{
    const enum dc_err_kind kind = part->err.kind;

    if (kind == DC_OK && part->got > part->request_offset)
        return true;
    if (part->was_retried || parts_is_throttling_error(&part->err) ||
        (kind != DC_REMOTE && kind != DC_TIMEOUT))
        return false;
    part->was_retried = true;
    return true;
}

void part_cancel(struct part *part)
{
    if (!part->req)
        return;
    dc_http_cancel(dc_steal(part->req));
    part->parts->shared->running--;
}

struct part *part_new(struct source_parts *p, uint64_t from, uint64_t to)
{
    struct part *part = malloc(sizeof *part);

    if (part)
        *part = (struct part){.parts = p, .from = from, .got = from, .pulled = from, .to = to};
    return part;
}

struct part *part_free(struct part *part)
{
    struct source_parts *p = part->parts;
    struct part *next = TAILQ_NEXT(part, link);

    part_cancel(part);
    part_release_window(part);
    if (p->draining == part)
        p->draining = NULL;
    TAILQ_REMOVE(&p->queue, part, link);
    p->queued--;
    free(part);
    return next;
}
