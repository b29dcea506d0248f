// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/unchanged_units.h - finds the blocks of a device that changed block tracking
 * reports as unchanged.
 */
#pragma once
#include "push/incremental/base_table.h"
#include "push/incremental/block_checksum.h"
#include "push/incremental/capture.h"
#include "push/incremental/known_blocks.h"

struct dc_unchanged_units {
    const struct dc_changed_units *changes; /* Accepted by dc_capture_judge_disk(). */
    struct dc_base_table *table;
    const struct dc_block_set *base;
    const struct dc_block_checksum_method *method;
    const struct dc_piece *zeros; /* From dc_compressors_get_zeros(). */
};

/* Adds the unchanged blocks and zeros to `known`. */
int dc_unchanged_units_find(const struct dc_unchanged_units *u, struct dc_known_blocks *known,
                            struct dc_err *err);
