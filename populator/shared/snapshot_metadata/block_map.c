// SPDX-License-Identifier: Apache-2.0
/* shared/snapshot_metadata/block_map.c - checks changed ranges, and rounds them outward. */
#include "shared/snapshot_metadata/block_map.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/system/required_memory.h"

int dc_block_map_set_capacity(struct dc_block_map *map, int64_t capacity_bytes,
                              struct dc_err *err)
{
    const uint64_t capacity = (uint64_t)capacity_bytes;

    if (capacity_bytes <= 0)
        return dc_fail(err, DC_REMOTE, 0, "the driver reports a capacity of %" PRId64 " bytes",
                       capacity_bytes);
    if (map->bits && capacity != map->capacity_bytes)
        return dc_fail(err, DC_REMOTE, 0,
                       "the driver reports a capacity of %" PRIu64 " bytes instead of %" PRIu64,
                       capacity, map->capacity_bytes);
    if (map->bits)
        return 0;
    map->capacity_bytes = capacity;
    map->unit_bytes = DC_BLOCK_MAP_MIN_UNIT;
    while ((capacity - 1) / map->unit_bytes / 8 >= DC_BLOCK_MAP_MAX_BYTES)
        map->unit_bytes *= 2;
    map->n_bytes = (size_t)((capacity - 1) / map->unit_bytes / 8 + 1);
    map->bits = dc_xcalloc(map->n_bytes, 1);
    return 0;
}

int dc_block_map_add_range(struct dc_block_map *map, int64_t offset, int64_t size,
                           struct dc_err *err)
{
    const uint64_t start = (uint64_t)offset, end = start + (uint64_t)size;

    if (offset < 0 || size <= 0 || end > map->capacity_bytes)
        return dc_fail(err, DC_REMOTE, 0,
                       "the driver reports %" PRId64 " changed bytes at offset %" PRId64
                       " of a volume of %" PRIu64 " bytes",
                       size, offset, map->capacity_bytes);
    if (start < map->end)
        return dc_fail(err, DC_REMOTE, 0,
                       "the driver reports a change at offset %" PRIu64
                       " after one that ends at %" PRIu64,
                       start, map->end);
    for (uint64_t unit = start / map->unit_bytes; unit <= (end - 1) / map->unit_bytes; unit++)
        map->bits[unit / 8] |= (uint8_t)(1u << unit % 8);
    map->end = end;
    return 0;
}

bool dc_block_map_is_changed(const struct dc_block_map *map, uint64_t offset)
{
    const uint64_t unit = offset / map->unit_bytes;

    return map->bits[unit / 8] & 1u << unit % 8;
}

void dc_block_map_done(struct dc_block_map *map)
{
    free(map->bits);
    *map = (struct dc_block_map){0};
}
