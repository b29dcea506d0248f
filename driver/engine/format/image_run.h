// SPDX-License-Identifier: Apache-2.0
/* format/image_run.h - runs of a map: their class, their size and their order. */
#pragma once
#include "format/image_map.h"

enum image_class { IMAGE_CLASS_ZEROS, IMAGE_CLASS_DATA, IMAGE_CLASS_MIXED };

enum image_class image_run_class(const struct dc_image_run *r);
/* Bytes of the guest in a run. */
uint64_t image_run_bytes(const struct dc_image_map *map, const struct dc_image_run *r);
/* The order of a map, as qsort(3) wants it: both are struct dc_image_run. */
int image_run_compare(const void *a_at, const void *b_at);
