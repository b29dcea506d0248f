// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_index.h - in which tables to look for the runs of a window.
 *
 * A volume is looked at in equal stretches of whole L2 tables. What the first look at a stretch has
 * told spares later windows the others: of an image in any usual order each table is read about
 * twice, however many windows there are.
 */
#pragma once
#include "format/image_map.h"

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
