// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_stream.h - reads an image from start to end, in a format whose table comes before all blocks,
 * such as VDI and VHD.
 *
 * The table is kept in memory, and blocks are delivered in the order of the file. No temporary file is needed.
 */
#pragma once
#include "format/image_format.h"

/*
 * See struct dc_image_format, `stream`: used for formats that have none. DC_EXHAUSTED: the table is larger
 * than half of the memory.
 */
int image_stream_open(struct dc_stage *up, const struct dc_image_head *h,
                      const struct dc_image_stream_ways *ways, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);
