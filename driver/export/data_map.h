// SPDX-License-Identifier: Apache-2.0
/*
 * export/data_map.h - a bitmap of a disk's non-zero clusters, with fast counting and lookup.
 *
 * Build it with dc_data_map_mark(), and call dc_data_map_count() before querying it.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_EXPORT_CLUSTER_BITS 16
#define DC_EXPORT_CLUSTER      (1ull << DC_EXPORT_CLUSTER_BITS)

/* Uses two bits per cluster, or 4 MiB for a 1 TiB disk. */
struct dc_data_map {
    uint64_t clusters; /* Total clusters in the disk. */
    uint64_t data;     /* Clusters that contain data. Set by dc_data_map_count(). */
    size_t words;
    uint64_t *bits, *before; /* before[i] counts the set bits in the words preceding bits[i]. */
};

/* Creates an empty map for a disk of `size` bytes. Can fail with DC_NO_MEMORY. */
int dc_data_map_init(struct dc_data_map *m, uint64_t size, struct dc_err *err);
void dc_data_map_done(struct dc_data_map *m); /* Accepts a zeroed struct. */

/* Scans data read from the disk at off, and marks the clusters that are not all zeros. */
void dc_data_map_mark(struct dc_data_map *m, uint64_t off, const void *bytes, size_t len);
/* Computes the running totals, once the whole disk has been marked. */
void dc_data_map_count(struct dc_data_map *m);

bool dc_data_map_has_data(const struct dc_data_map *m, uint64_t cluster);
/* Returns the number of data clusters before `cluster`, which may equal m->clusters. */
uint64_t dc_data_map_count_before(const struct dc_data_map *m, uint64_t cluster);
/*
 * Returns the position of the nth data cluster, counting from 0. n must be less than m->data.
 */
uint64_t dc_data_map_find_nth(const struct dc_data_map *m, uint64_t n);
