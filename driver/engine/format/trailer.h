// SPDX-License-Identifier: Apache-2.0
/* format/trailer.h - files that begin as a raw image might, and whose last bytes tell that they are none. */
#pragma once
#include "format/image_format.h"

/*
 * tail: the last DC_IMAGE_TAIL_BYTES of a file of file_bytes, which is not read as a fixed VHD. DC_UNSUPPORTED and
 * DC_CORRUPT name what it is.
 */
int dc_trailer_check(const void *tail, uint64_t file_bytes, struct dc_err *err);

/* Only for dc_image_format_by_end(): it reads nothing, and refuses as above. */
extern const struct dc_image_format dc_image_trailer;
