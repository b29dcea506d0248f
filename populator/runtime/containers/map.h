// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/containers/map.h - a hash table of links that their owners embed. Several may have
 * the same hash, and each is removed in constant time. Keys are the owner's to compare.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

struct dc_map_link {
    struct dc_map_link *next, **from;
    uint64_t hash;
};

/* Zero-initialise, and do not move it. */
struct dc_map {
    struct dc_map_link **buckets; /* NULL: `only` is the one */
    struct dc_map_link *only;
    size_t n_buckets, count;
};

/* Cannot fail: without memory the buckets only become longer. */
void dc_map_add(struct dc_map *map, struct dc_map_link *link, uint64_t hash);
void dc_map_remove(struct dc_map *map, struct dc_map_link *link);
/* The next link with this hash after `link`, or for NULL the first. NULL: no more. */
struct dc_map_link *dc_map_find(const struct dc_map *map, const struct dc_map_link *link,
                                uint64_t hash);
/* The same of all links. */
struct dc_map_link *dc_map_next(const struct dc_map *map, const struct dc_map_link *link);
/* The links are not touched. */
void dc_map_done(struct dc_map *map);
