// SPDX-License-Identifier: Apache-2.0
/* runtime/containers/map.c - a chained hash table that doubles at a load factor of two. */
#include "runtime/containers/map.h"

#include <stdlib.h>

#include "base/system/required_memory.h"

#define BUCKETS_FIRST 16

/* Mix in the high bits, because the low bits of an FNV hash depend on few input bits. */
static size_t bucket_of(uint64_t hash, size_t n_buckets)
{
    return (size_t)(hash ^ (hash >> 32)) & (n_buckets - 1);
}

static void push_link(struct dc_map_link **bucket, struct dc_map_link *link)
{
    link->next = *bucket;
    link->from = bucket;
    if (link->next)
        link->next->from = &link->next;
    *bucket = link;
}

static void grow_map(struct dc_map *map)
{
    const size_t n = map->buckets ? map->n_buckets * 2 : BUCKETS_FIRST;
    struct dc_map_link **buckets = dc_xcalloc(n, sizeof(struct dc_map_link *));

    for (struct dc_map_link *link = dc_map_next(map, NULL), *next; link; link = next) {
        next = dc_map_next(map, link);
        push_link(&buckets[bucket_of(link->hash, n)], link);
    }
    free(map->buckets);
    map->buckets = buckets;
    map->n_buckets = n;
}

void dc_map_add(struct dc_map *map, struct dc_map_link *link, uint64_t hash)
{
    if (map->count >= 2 * map->n_buckets)
        grow_map(map);
    link->hash = hash;
    push_link(&map->buckets[bucket_of(hash, map->n_buckets)], link);
    map->count++;
}

void dc_map_remove(struct dc_map *map, struct dc_map_link *link)
{
    *link->from = link->next;
    if (link->next)
        link->next->from = link->from;
    map->count--;
}

struct dc_map_link *dc_map_find(const struct dc_map *map, const struct dc_map_link *link,
                                uint64_t hash)
{
    struct dc_map_link *at = NULL;

    if (link)
        at = link->next;
    else if (map->buckets)
        at = map->buckets[bucket_of(hash, map->n_buckets)];
    while (at && at->hash != hash)
        at = at->next;
    return at;
}

struct dc_map_link *dc_map_next(const struct dc_map *map, const struct dc_map_link *link)
{
    if (link && link->next)
        return link->next;
    for (size_t i = link ? bucket_of(link->hash, map->n_buckets) + 1 : 0; i < map->n_buckets;
         i++)
        if (map->buckets[i])
            return map->buckets[i];
    return NULL;
}

void dc_map_done(struct dc_map *map)
{
    free(map->buckets);
    *map = (struct dc_map){0};
}
