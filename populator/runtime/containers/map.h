// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/containers/map.h - an intrusive hash table. It allows duplicate hashes, and removes
 * in constant time. Callers compare the keys themselves.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

struct dc_map_link {
    struct dc_map_link *next, **from;
    uint64_t hash;
};

/* A zeroed struct is an empty map. */
struct dc_map {
    struct dc_map_link **buckets;
    size_t n_buckets, count;
};

void dc_map_add(struct dc_map *map, struct dc_map_link *link, uint64_t hash);
void dc_map_remove(struct dc_map *map, struct dc_map_link *link);
/*
 * Return the next link with this hash after `link`, or the first if `link` is NULL. Returns
 * NULL at the end.
 */
struct dc_map_link *dc_map_find(const struct dc_map *map, const struct dc_map_link *link,
                                uint64_t hash);
/* Iterate over all links. Pass NULL to get the first; returns NULL at the end. */
struct dc_map_link *dc_map_next(const struct dc_map *map, const struct dc_map_link *link);
/* Free the table, but not its links. */
void dc_map_done(struct dc_map *map);
