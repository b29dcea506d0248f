// SPDX-License-Identifier: Apache-2.0
/* archive/entry_cache.c - keeps the entries of a virtual tar file open between reads. */
#include "archive/entry_cache.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* One for each parallel download. With the longest sparse map, an entry takes about 2 MiB. */
enum { SLOTS = 8 };

struct entry_cache {
    pthread_mutex_t lock;
    struct {
        uint32_t index;
        struct tar_entry entry;
    } slots[SLOTS]; /* In the order of eviction. */
    size_t count;
};

struct entry_cache *entry_cache_new(void)
{
    struct entry_cache *cache = calloc(1, sizeof *cache);

    if (cache)
        (void)pthread_mutex_init(&cache->lock, NULL);
    return cache;
}

void entry_cache_free(struct entry_cache *cache)
{
    if (!cache)
        return;
    for (size_t i = 0; i < cache->count; i++)
        tar_entry_close(&cache->slots[i].entry);
    (void)pthread_mutex_destroy(&cache->lock);
    free(cache);
}

static struct tar_entry remove_slot(struct entry_cache *cache, size_t i)
{
    const struct tar_entry entry = cache->slots[i].entry;

    cache->count--;
    memmove(cache->slots + i, cache->slots + i + 1, (cache->count - i) * sizeof *cache->slots);
    return entry;
}

bool entry_cache_take(struct entry_cache *cache, uint32_t index, struct tar_entry *ret)
{
    struct tar_entry found = {.fd = -1};

    (void)pthread_mutex_lock(&cache->lock);
    for (size_t i = 0; i < cache->count && !found.entry; i++) {
        if (cache->slots[i].index == index)
            found = remove_slot(cache, i);
    }
    (void)pthread_mutex_unlock(&cache->lock);
    *ret = found;
    return found.entry != NULL;
}

void entry_cache_put(struct entry_cache *cache, uint32_t index, const struct tar_entry *entry,
                     bool is_finished)
{
    struct tar_entry evicted = {.fd = -1};

    (void)pthread_mutex_lock(&cache->lock);
    if (cache->count == SLOTS)
        evicted = remove_slot(cache, 0);
    const size_t i = is_finished ? 0 : cache->count;
    memmove(cache->slots + i + 1, cache->slots + i,
            (cache->count++ - i) * sizeof *cache->slots);
    cache->slots[i].index = index;
    cache->slots[i].entry = *entry;
    (void)pthread_mutex_unlock(&cache->lock);
    tar_entry_close(&evicted);
}
