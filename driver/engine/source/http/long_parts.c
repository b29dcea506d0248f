// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/long_parts.c - parts whose data the consumer pulls in any order. See
 * source/http/any_order.h.
 *
 * Such a part does not wait for the earlier ones, so its size does not depend on the memory. It
 * has a small window, from which the consumer pulls whenever the data in file order is not
 * ready. When the source's position reaches the part, it skips what has been pulled.
 */
#include <stdlib.h>

#include "source/http/parts.h"

/* Holds an incomplete grain, a received chunk, and the room that a paused part waits for. */
#define WINDOW_MIN_BYTES DC_MIB
#define WINDOW_MAX_BYTES (4 * DC_MIB)
/* Limits how far the parts run ahead of a slow one, and thus what a failure may repeat. */
enum { QUEUED_PER_CONNECTION = 4 };
/* A new request costs one round trip, and may need more to connect. */
enum { SPLIT_TRIPS = 2 };

bool long_parts_are_wanted(const struct source_parts *p)
{
    const struct source_http *s = p->owner;

    /* Without enough memory for a long part, a short one continues the download. */
    return s->any_order.to > s->got &&
           parts_get_memory_limit(p) >= p->memory.bytes + 2 * WINDOW_MIN_BYTES;
}

struct part *long_part_new(struct source_parts *p, uint64_t from, uint64_t to)
{
    const unsigned connections = p->shared->tuner.connections;
    const uint64_t limit = parts_get_memory_limit(p);
    const uint64_t share = (limit - DC_MIN(limit, p->memory.bytes)) / connections;
    const uint64_t bytes = dc_align_down(
        DC_MIN(DC_MAX(share, WINDOW_MIN_BYTES), WINDOW_MAX_BYTES), ANY_ORDER_GRAIN);

    if (p->queued >= QUEUED_PER_CONNECTION * connections ||
        p->memory.bytes + p->own_bytes + bytes > limit)
        return NULL;
    struct part *part = part_new(p, from, to);
    if (!part)
        return NULL;
    part->is_long = true;
    part->own_memory.account = p->shared->account;
    if (dc_memory_grow(&part->own_memory, bytes, &(struct dc_err){0}) != 0 ||
        !reorder_window_init(&part->own_window, from, bytes)) {
        p->was_refused_memory = true;
        dc_memory_release(&part->own_memory);
        free(part);
        return NULL;
    }
    p->own_bytes += bytes;
    return part;
}

/* --- Splitting the last parts --- */

/* Returns how many bytes at the end of a part another connection would receive sooner. */
static uint64_t count_bytes_to_split(const struct part *part)
{
    const struct source_parts *p = part->parts;
    const uint64_t latency_ms = p->owner->latency_ms;
    const uint64_t new_rate = DC_MIN(p->shared->tuner.stream_rate, p->part_rate);

    /* A paused part is held up by the consumer, and a new one has no reliable rate yet. */
    if (!part->is_long || !part->req || part->waits_for > 0 || part->answered_ms == 0 ||
        dc_clock_ms() - part->answered_ms < latency_ms || new_rate == 0)
        return 0;
    const uint64_t rate = part_get_rate(part, part->answered_ms), rest = part->to - part->got;
    /* A split wastes the data in the part's socket, and gains little if all parts are slow. */
    if (rate > new_rate / 3 * 2)
        return 0;
    const uint64_t meanwhile = DC_MIN(rest, rate * SPLIT_TRIPS * latency_ms / 1000);
    const uint64_t percent = 100 * new_rate / (rate + new_rate);
    const uint64_t bytes = (rest - meanwhile) * DC_MIN(percent, UINT64_C(99)) / 100;

    return bytes >= DC_MAX(new_rate * latency_ms / 1000, 2 * ANY_ORDER_GRAIN) ? bytes : 0;
}

bool long_parts_split_slowest(struct source_parts *p)
{
    struct part *part, *slowest = NULL;
    uint64_t most = 0;

    TAILQ_FOREACH(part, &p->queue, link)
    {
        const uint64_t bytes = count_bytes_to_split(part);

        slowest = bytes > most ? part : slowest;
        most = DC_MAX(most, bytes);
    }
    if (!slowest)
        return false;
    part = long_part_new(p, dc_align_up(slowest->to - most, ANY_ORDER_GRAIN), slowest->to);
    if (!part)
        return false;
    slowest->to = part->from;
    TAILQ_INSERT_AFTER(&p->queue, slowest, part, link);
    p->queued++;
    part_request(part);
    return true;
}

/* --- Pulling out of order --- */

/* Returns true if the parts' data is known to belong to the file that the stream has begun. */
static bool are_trusted(const struct source_parts *p)
{
    const struct source_http *s = p->owner;

    if (!s->can_resume || s->src.switched_mirror ||
        overlap_differs(&s->stream_overlap, &p->overlap))
        return false;
    return s->state == HTTP_IN_PARTS ||
           (s->state == HTTP_RECEIVING && p->min_overlap > 0 && parts_have_overlap(p));
}

static uint64_t count_ready_bytes(const struct part *part)
{
    const struct source_http *s = part->parts->owner;
    const uint64_t end = dc_align_down(DC_MIN(part->got, s->any_order.to), ANY_ORDER_GRAIN);

    if (!part->is_long || part->from % ANY_ORDER_GRAIN != 0 || part->pulled <= s->got)
        return 0;
    return end - DC_MIN(end, part->pulled);
}

/* A part is emptied only when it is half full, so that the target gets long writes. */
static bool is_worth_pulling(const struct part *part)
{
    const uint64_t bytes = count_ready_bytes(part);

    return bytes > 0 && (part->got == part->to || part->waits_for > 0 ||
                         bytes >= part->own_memory.bytes / 2);
}

struct part *long_parts_find_ready(const struct source_parts *p)
{
    const struct source_http *s = p->owner;

    if (p->own_bytes == 0 || s->out < s->any_order.from || !are_trusted(p) ||
        pulled_ranges_is_full(&s->any_order.pulled))
        return NULL;
    if (p->draining && count_ready_bytes(p->draining) > 0)
        return p->draining;
    /* The parts take turns, or a slow consumer would leave the last ones to finish alone. */
    struct part *part = p->draining;
    for (unsigned i = 0; i < p->queued; i++) {
        part = part && TAILQ_NEXT(part, link) ? TAILQ_NEXT(part, link) : TAILQ_FIRST(&p->queue);
        if (is_worth_pulling(part))
            return part;
    }
    return NULL;
}

bool parallel_ranges_pull_ahead(struct source_http *s, struct dc_span *span)
{
    struct part *part = s->parts ? long_parts_find_ready(s->parts) : NULL;

    if (!part)
        return false;
    span->kind = DC_SPAN_DATA;
    span->off = part->pulled;
    span->len = DC_MIN(count_ready_bytes(part), (uint64_t)span->cap);
    reorder_window_copy(&part->own_window, span->off, span->buf, (size_t)span->len);
    pulled_ranges_add(&s->any_order.pulled, span->off, span->len);
    part->pulled += span->len;
    parts_count_delivered(s->parts, (size_t)span->len);
    s->parts->draining = part;
    parts_wake(s->parts);
    return true;
}
