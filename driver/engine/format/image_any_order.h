// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_any_order.h - reads an image's clusters in whichever order the source delivers
 * the file.
 */
#pragma once
#include "format/image_map.h"

struct dc_image_any_order_options {
    size_t span_bytes; /* The size of the caller's buffers. */
    /*
     * Called after each seek. Upstream may then return the file range [from, to) in any order,
     * in spans that are cut only at multiples of the map's block size.
     */
    int (*on_seek)(void *arg, uint64_t from, uint64_t to, struct dc_err *err);
    void *arg;
};

/*
 * Returns true if each byte of the file belongs to at most one place on the disk, and is stored
 * uncompressed in an aligned block.
 */
bool dc_image_map_allows_any_order(const struct dc_image_map *map);
/* Like dc_format_image_open(), for such a map. The stage keeps no buffers. */
int dc_format_image_open_any_order(struct dc_stage *up, const struct dc_image_map *map,
                                   const struct dc_image_any_order_options *options,
                                   struct dc_stage **ret, struct dc_err *err);
