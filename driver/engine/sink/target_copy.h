// SPDX-License-Identifier: Apache-2.0
/*
 * sink/target_copy.h - copies ranges from one target to the same offsets in another, while
 * other ranges are being written.
 *
 * The copy runs in its own threads. Runs of zeros are zeroed instead of written as data. Copied
 * data is durable after the destination's next flush. Call these functions only from the event
 * loop's thread.
 */
#pragma once
#include <stddef.h>

#include "net/loop.h"
#include "sink/target.h"

struct dc_target_copy;

#define DC_TARGET_COPY_RANGES 64
#define DC_TARGET_COPY_BUFFER (256 * 1024)

struct dc_target_copy_range {
    /* `off` must be block-aligned for both targets, and the range's end for the destination. */
    uint64_t off, len;
};

struct dc_target_copy_end {
    struct dc_err err; /* DC_OK, DC_NO_SPACE, DC_DEVICE or DC_CANCELLED. */
    bool from_failed;  /* The error occurred while reading. */
    uint64_t zeros;    /* Bytes that were zeros. */
};

struct dc_target_copy_events {
    /*
     * Required. Called exactly once on the event loop, after the copy has been freed and has
     * stopped using the targets.
     */
    void (*done)(void *arg, const struct dc_target_copy_end *end);
    void *arg;
};

/*
 * Starts copying `n` ranges (1 to DC_TARGET_COPY_RANGES). Until `done` is called, both targets
 * must stay open and no different data may be written to those ranges. Data beyond the end of
 * `from` reads as zeros. Fails with DC_NO_MEMORY or DC_EXHAUSTED.
 */
int dc_target_copy_start(struct dc_loop *loop, const struct dc_target *from,
                         const struct dc_target *to, const struct dc_target_copy_range *ranges,
                         size_t n, const struct dc_target_copy_events *events,
                         struct dc_target_copy **ret, struct dc_err *err);
/* Requests cancellation. `done` is called when the running I/O has completed. */
void dc_target_copy_cancel(struct dc_target_copy *r);
