// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_map_builder.h - builds a map from the extents of an image, which come in the order of the disk.
 *
 * A map is sorted by the position in the file. If it does not fit into memory, it keeps the runs that come first in
 * the file: when it is full, the second half is dropped, and left to the map of the next window.
 */
#pragma once
#include "format/image_map.h"

/*
 * In which tables to look for the runs of a window.
 *
 * A volume is looked at in equal stretches of whole L2 tables. What the first look at a stretch has
 * told spares later windows the others: of an image in any usual order each table is read about
 * twice, however many windows there are.
 */

struct image_stretch {
    uint64_t host_from, host_to; /* DATA and PACKED begin in there; from > to: there are none */
    bool known, mixed;           /* it was looked at as a whole; and has MIXED runs           */
};

struct image_index {
    uint64_t bytes; /* of the volume in each stretch, a power of two */
    size_t n;
    struct image_stretch stretch[];
};

/* NULL: no memory. */
struct image_index *image_index_new(const struct dc_image_head *h, uint32_t block);
/* This run is in the stretch that has its first byte. */
void image_index_add(struct image_index *x, const struct dc_image_run *run);
/*
 * Whether stretch i may have a run from `from` on (NULL: from the first) and before `to` (NULL: to
 * the last).
 */
bool image_index_needs(const struct image_index *x, size_t i, const struct dc_image_run *from,
                       const struct dc_image_run *to);

/* --- The builder --- */

struct image_extent {
    enum dc_image_kind kind; /* ZEROS, DATA or PACKED                */
    uint64_t guest, host;
    uint64_t len;   /* bytes of the guest, > 0               */
    uint64_t bytes; /* PACKED: of the file                   */
};

struct map_builder {
    struct dc_image_map *map;
    struct image_extent open; /* the last extent, which the next one may extend; len 0: none */
    size_t n, room;           /* runs so far; allocated */
    struct dc_image_run from; /* !map->first: runs before this one were in earlier maps */
    uint64_t data_end;        /* !map->first: data_end of the map before */
};

/* options: its file_bytes, block and memory_bytes. before: as in dc_image_load_open(). */
int map_builder_open(const struct dc_image_head *h, const struct dc_image_load_options *options,
                     struct dc_image_map *before, struct map_builder *ret, struct dc_err *err);
int map_builder_add(struct map_builder *b, const struct image_extent *e, struct dc_err *err);
/* Do not join the next extent with the last one, so that extents are the same in all windows. */
int map_builder_cut(struct map_builder *b, struct dc_err *err);
/* Whether stretch i of the index can have runs for this map. */
bool map_builder_needs(const struct map_builder *b, size_t i);
/* Sort the map; *ret is the caller's. */
int map_builder_finish(struct map_builder *b, struct dc_image_map **ret, struct dc_err *err);
void map_builder_drop(struct map_builder *b);
