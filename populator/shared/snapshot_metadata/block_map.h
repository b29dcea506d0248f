// SPDX-License-Identifier: Apache-2.0
/*
 * shared/snapshot_metadata/block_map.h - turns the byte ranges that a CSI driver reports as
 * changed into a bitmap of bounded size, in the layout of ChangedBlocks in decant.proto.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_BLOCK_MAP_MIN_UNIT (512u << 10)
/* Enough for the smallest unit up to 1 TiB. Each poll of an agent repeats the bitmap. */
#define DC_BLOCK_MAP_MAX_BYTES (256u << 10)

/* A zeroed struct has no capacity yet. */
struct dc_block_map {
    uint64_t capacity_bytes;
    uint64_t unit_bytes; /* A power of two. */
    uint8_t *bits;       /* Bit i % 8 of byte i / 8 is set if unit i may have changed. */
    size_t n_bytes;
    uint64_t end; /* Of the last range. */
};

/* Fails with DC_REMOTE if the capacity is not positive, or differs from an earlier one. */
int dc_block_map_set_capacity(struct dc_block_map *map, int64_t capacity_bytes,
                              struct dc_err *err);
/*
 * Marks every unit that the range touches. Fails with DC_REMOTE if the range is empty, exceeds
 * the capacity, or begins before the end of the previous one.
 */
int dc_block_map_add_range(struct dc_block_map *map, int64_t offset, int64_t size,
                           struct dc_err *err);
/* Whether the unit that contains `offset`, which must be below the capacity, is marked. */
bool dc_block_map_is_changed(const struct dc_block_map *map, uint64_t offset);
/* Frees the bitmap and zeroes the struct. */
void dc_block_map_done(struct dc_block_map *map);
