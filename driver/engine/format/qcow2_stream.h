// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_stream.h - a qcow2 image that comes once and in the order of its file: standard
 * input, a compressed image, a download that is digested.
 *
 * Clusters that a table has named before they come pass on at once, which is nearly all of what
 * qemu-img convert writes, compressed or not. The rest waits in a spill file until all has come.
 */
#pragma once
#include "format/qcow2.h"

/*
 * As a format's `stream`: h with an unknown length, and failures of the maps besides.
 */
int qcow2_stream_open(struct dc_stage *up, const struct dc_image_head *h,
                      const struct dc_image_stream_ways *ways, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);
