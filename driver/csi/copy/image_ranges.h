// SPDX-License-Identifier: Apache-2.0
/*
 * csi/copy/image_ranges.h - lists the ranges of an image that contain data, or that differ from
 * another image. The images must not change meanwhile. These functions are thread-safe.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "csi/copy/copy_jobs.h"
#include "decant/err.h"

/* Images are compared in aligned blocks of this many bytes. */
#define DC_IMAGE_COMPARE_BLOCK 4096

struct dc_image_range {
    uint64_t start, end;
    bool is_hole; /* The image has no data here, as after a discard. */
};

struct dc_image_scan {
    int image;
    uint64_t start, end; /* The part of the image to scan. No range extends beyond it. */
    /* Receives non-empty ranges in ascending order. They may be adjacent. */
    int (*report)(void *arg, struct dc_image_range range, struct dc_err *err);
    void *arg;
    struct dc_copy_caller caller;
};

/* Reports all data, without reading it. Everything else reads as zeros. */
int dc_image_list_data(const struct dc_image_scan *scan, struct dc_err *err);

/*
 * Reports the blocks whose bytes differ from those of `base`, which counts as zeros beyond its
 * end. Reads neither holes nor, on XFS and Btrfs, the extents that both images share. Fails
 * with DC_CANCELLED if the caller is gone.
 */
int dc_image_list_changes(const struct dc_image_scan *scan, int base, struct dc_err *err);
