// SPDX-License-Identifier: Apache-2.0
/* source/http/request_limit.c - sizes requests from the file, the rate and the latency. */
#include "source/http/request_limit.h"

#include "base/num.h"

enum {
    REQUESTS_PER_FILE = 16,
    TRIPS_PER_REQUEST = 20, /* Keeps the idle time at about 5%. */
    /*
     * A throttled response begins with a burst, which overstates the rate. Requests therefore
     * grow by a factor of at most 2 + latency / LATENCY_PER_GROWTH_MS.
     */
    LATENCY_PER_GROWTH_MS = 8,
    /* A longer wait suggests a cache that fetches the file from its start for each range. */
    CACHE_MISS_MS = 1000,
};

uint64_t http_choose_first_request_limit(uint64_t file_bytes)
{
    return DC_MAX(file_bytes / REQUESTS_PER_FILE, DC_MIB);
}

uint64_t http_choose_next_request_limit(const struct http_request_timing *last, uint64_t least)
{
    const uint64_t per_trip = last->bytes / (last->receiving_ms + 1) * last->latency_ms;
    const uint64_t most = last->bytes * (2 + last->latency_ms / LATENCY_PER_GROWTH_MS);

    if (last->waiting_ms > CACHE_MISS_MS + 4 * last->latency_ms)
        return 0;
    return DC_MAX(DC_MIN(TRIPS_PER_REQUEST * per_trip, most), least);
}
