// SPDX-License-Identifier: Apache-2.0
/*
 * format/vhd.h - Virtual PC's and Hyper-V's VHD images, read only.
 *
 * The format is that of Microsoft's "Virtual Hard Disk Image Format Specification", cited as "VHD,
 * <section>". A dynamic image begins with a copy of its footer; a fixed one is a raw image with a
 * footer behind it, and nothing at its begin tells that.
 */
#pragma once
#include "format/image_format.h"

extern const struct dc_image_format dc_image_vhd;

/* Whether tail (512 bytes) can be the footer of a fixed image that has so many bytes before it. */
bool dc_vhd_is_footer(const void *tail, uint64_t before);
