// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/part_size.c - chooses the size of a download's parts: large to save round trips,
 * but small enough near the end to keep all connections busy.
 */
#include "source/http/parts.h"

enum {
    /*
     * Maximum duration of a part at the single-stream rate. Parts are kept short because the
     * connection count can only drop when one ends.
     */
    PART_MAX_MS = 1500,
    /* A long part may also last this many round trips. */
    LONG_PART_TRIPS = 15,
    /* Minimum duration of a part, which matters near the end of the download. */
    PART_MIN_MS = 100,
    SURPLUS_MAX_PERCENT = 200,
    /* Parts report late, so larger steps would overshoot. */
    SURPLUS_STEP_PERCENT = 1,
};

uint64_t parts_get_window_share(const struct dc_parallel_ranges *a)
{
    return a->window_bytes / (a->other_windows + 1);
}

uint64_t parts_get_memory_limit(const struct source_parts *p)
{
    const struct dc_parallel_ranges *a = p->shared;
    const uint64_t used = a->account ? a->account->used : 0;
    const uint64_t unused =
        p->was_refused_memory ? 0 : a->account_limit - DC_MIN(used, a->account_limit);

    return DC_MIN(parts_get_window_share(a), p->memory.bytes + p->own_bytes + unused);
}

/*
 * Parts that all fit in the window would limit the download to less than one window per round
 * trip. But data that is on its way needs no window, and TCP holds a round trip's worth of it
 * for each connection anyway. The parts of a distant server are therefore larger by about that
 * much, and are requested before the window has room for them.
 */
uint64_t part_size_get_surplus(const struct source_parts *p)
{
    const struct connection_tuner *tuner = &p->shared->tuner;
    const uint64_t per_trip = tuner->stream_rate * tuner->latency_ms / 1000;

    if (!connection_tuner_is_distant(tuner))
        return 0;
    return DC_MIN(per_trip * p->surplus_percent / 100, parts_get_memory_limit(p) / 4);
}

/* A slow part suggests that its socket was full, so that the server had to wait. */
void part_size_adapt_surplus(struct source_parts *p, uint64_t rate)
{
    const uint64_t expected = p->shared->tuner.stream_rate;

    if (rate < expected - expected / 8)
        p->surplus_percent -= DC_MIN(p->surplus_percent, (unsigned)SURPLUS_STEP_PERCENT);
    else
        p->surplus_percent =
            DC_MIN(p->surplus_percent + SURPLUS_STEP_PERCENT, (unsigned)SURPLUS_MAX_PERCENT);
}

/* Returns each connection's share of the bytes that have not been received. */
static uint64_t get_even_share(const struct source_parts *p)
{
    const struct dc_parallel_ranges *a = p->shared;
    uint64_t missing = source_http_range_end(p->owner) - p->next_offset;
    const struct part *part;

    TAILQ_FOREACH(part, &p->queue, link)
    {
        missing += part->to - part->got;
    }
    /* One connection is the standby's. */
    return missing / DC_MAX(DC_MIN(a->tuner.connections, a->max_connections - 1), 1u) + 1;
}

static uint64_t choose_by_duration(const struct source_parts *p, uint64_t max_ms)
{
    const uint64_t rate = p->shared->tuner.stream_rate, share = get_even_share(p);
    /* Keep the first parts short, so that an unsuccessful trial ends quickly. */
    const uint64_t most = rate * (p->completed > 0 ? max_ms : max_ms / 2) / 1000;

    /* A slightly longer part saves a round trip for a small remainder. */
    if (rate > 0 && share > most + most / 4)
        return most;
    return DC_MAX(share, rate * PART_MIN_MS / 1000);
}

uint64_t part_size_choose_short(const struct source_parts *p)
{
    const struct dc_parallel_ranges *a = p->shared;
    const uint64_t surplus = part_size_get_surplus(p);
    const uint64_t fitting =
        a->part_bytes * parts_get_memory_limit(p) / parts_get_window_share(a);
    const uint64_t bytes = DC_MIN(choose_by_duration(p, PART_MAX_MS), fitting + surplus);

    return DC_MIN(DC_MAX(bytes, PART_MIN_BYTES), a->part_bytes + surplus);
}

uint64_t part_size_choose_long(const struct source_parts *p)
{
    const uint64_t max_ms =
        DC_MAX((uint64_t)PART_MAX_MS, LONG_PART_TRIPS * p->owner->latency_ms);
    const uint64_t bytes = choose_by_duration(p, max_ms);

    return dc_align_up(p->next_offset + DC_MAX(bytes, PART_MIN_BYTES), ANY_ORDER_GRAIN) -
           p->next_offset;
}
