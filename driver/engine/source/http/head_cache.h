// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/head_cache.h - caches the start of a file, so that seeks within it need no
 * request.
 *
 * Most disk images keep their tables there. Together with the paused standby response, the
 * cache also lets a download restart without a new request.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Initialize to zero. */
struct http_head_cache {
    char *data;
    size_t len, capacity;
};

/*
 * Appends data received at `off` if it is contiguous with the cache. Empties the cache if it
 * would exceed `most` bytes or if allocation fails.
 */
void http_head_cache_add(struct http_head_cache *cache, size_t most, uint64_t off,
                         const char *data, size_t len);
/*
 * Returns the offset up to which a seek continues the standby response, which extends a cache
 * of `most` bytes, instead of requesting a range.
 */
static inline uint64_t http_head_cache_get_reach(size_t most)
{
    return most / 4 * 3;
}
void http_head_cache_done(struct http_head_cache *cache);
