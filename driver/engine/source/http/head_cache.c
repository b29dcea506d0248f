// SPDX-License-Identifier: Apache-2.0
/* source/http/head_cache.c - a buffer that grows with the first bytes of a file. */
#include "source/http/head_cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"

static bool make_room(struct http_head_cache *cache, size_t most, size_t end)
{
    if (end <= cache->capacity)
        return true;
    const size_t capacity = DC_MIN(2 * end, most);
    char *data = realloc(cache->data, capacity);
    if (!data)
        return false;
    cache->data = data;
    cache->capacity = capacity;
    return true;
}

void http_head_cache_add(struct http_head_cache *cache, size_t most, uint64_t off,
                         const char *data, size_t len)
{
    if (off > cache->len || off + len <= cache->len)
        return;
    const size_t end = (size_t)off + len;
    if (end > most || !make_room(cache, most, end)) {
        http_head_cache_done(cache);
        return;
    }
    memcpy(cache->data + cache->len, data + (cache->len - off), end - cache->len);
    cache->len = end;
}

void http_head_cache_done(struct http_head_cache *cache)
{
    free(cache->data);
    *cache = (struct http_head_cache){0};
}
