// SPDX-License-Identifier: Apache-2.0
/*
 * format/vmdk_stream.h - reads a stream-optimised VMDK image from start to end.
 *
 * Each grain (a compressed block of the disk) has its position in front, so no table is needed. Positions without a grain
 * are zeros.
 */
#pragma once
#include "decant/stage.h"
#include "format/vmdk.h"

struct vmdk_stream_ways {
    uint32_t block;     /* of the sink: a power of two                            */
    const char *advice; /* for errors: what to do if it cannot be read like this; copied */
};

/*
 * h: compressed, and checked. up is at byte 0 and is read to its end. Spans are whole blocks in rising
 * order; no buffers are kept. DC_CORRUPT: a grain is missing or damaged; DC_UNSUPPORTED: grains are out
 * of order.
 */
int vmdk_stream_open(struct dc_stage *up, const struct dc_vmdk_header *h,
                     const struct vmdk_stream_ways *ways, struct dc_stage **ret,
                     struct dc_err *err);
