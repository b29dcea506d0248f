// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_map_builder.h - builds a map from the extents of an image, which come in the
 * order of the disk.
 *
 * A map is sorted by the position in the file. If it does not fit into memory, it keeps the
 * runs that come first in the file: when it is full, the second half is dropped, and left to
 * the map of the next window.
 */
#pragma once
#include "format/image_map.h"

/*
 * Index entry for one region of the disk. The regions are equal in size and consist of whole
 * tables.
 *
 * The first pass records where each region's data lies in the file, so that later windows can
 * skip irrelevant regions. In a typical image, each table is then read about twice, however
 * many windows there are.
 */

struct image_region {
    /*
     * Lowest and highest file offset at which a data run starts. host_from > host_to if there
     * is none.
     */
    uint64_t host_from, host_to;
    /* Whether the region has been fully scanned, and whether it has partial blocks. */
    bool known, has_partial;
};

struct image_index {
    uint64_t bytes; /* Disk bytes per region, a power of two. */
    size_t n;
    struct image_region region[];
};

/* Returns NULL if out of memory. */
struct image_index *image_index_new(const struct dc_image_head *h, uint32_t block);
/* Records a run in the region that contains its first byte. */
void image_index_add(struct image_index *x, const struct dc_image_run *run);
/*
 * Returns true if region `i` may have a run in [from, to) in reading order. A NULL bound is
 * unlimited.
 */
bool image_index_may_contain(const struct image_index *x, size_t i,
                             const struct dc_image_run *from, const struct dc_image_run *to);

/* --- The builder --- */

struct image_extent {
    enum dc_image_kind kind; /* DC_IMAGE_ZEROS, DC_IMAGE_DATA or DC_IMAGE_COMPRESSED. */
    uint64_t guest, host;
    uint64_t len;   /* Length on the disk, at least 1. */
    uint64_t bytes; /* Compressed size, for DC_IMAGE_COMPRESSED. */
};

struct map_builder {
    struct dc_image_map *map;
    /* Pending extent that the next one may extend. Empty if `len` is 0. */
    struct image_extent open;
    size_t n, room; /* Runs used and allocated. */
    /* If the map is built in parts (windows), runs before this one belong to earlier parts. */
    struct dc_image_run from;
    uint64_t data_end; /* `data_end` of the previous window's map, or 0. */
};

/* Starts an empty map. `before` is the previous window's map, as for dc_image_load_open(). */
int map_builder_open(const struct dc_image_head *h, const struct dc_image_load_options *options,
                     struct dc_image_map *before, struct map_builder *ret, struct dc_err *err);
int map_builder_add(struct map_builder *b, const struct image_extent *e, struct dc_err *err);
/*
 * Adds the pending extent without merging it with the next, so that every pass over the tables
 * produces the same extents.
 */
int map_builder_flush_extent(struct map_builder *b, struct dc_err *err);
/* Returns true if index region `i` may have runs for this map. */
bool map_builder_needs_region(const struct map_builder *b, size_t i);
/* Sorts and validates the map. The caller owns `*ret`. */
int map_builder_finish(struct map_builder *b, struct dc_image_map **ret, struct dc_err *err);
void map_builder_drop(struct map_builder *b);
