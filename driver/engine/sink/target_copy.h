// SPDX-License-Identifier: Apache-2.0
/*
 * sink/target_copy.h - copy ranges of one target to the same place of another, beside what is being
 * written there.
 *
 * In a few threads of its own with a buffer each. Runs of zeros are zeroed, not written. What has
 * been copied is durable after the next flush of `to`. Everything below belongs to the loop's
 * thread.
 */
#pragma once
#include <stddef.h>

#include "net/loop.h"
#include "sink/target.h"

struct dc_target_copy;

#define DC_TARGET_COPY_RANGES 64
#define DC_TARGET_COPY_BUFFER (256 * 1024)

struct dc_target_copy_range {
    uint64_t off, len; /* bytes; off a multiple of both targets' blocks, the end of `to`'s */
};

struct dc_target_copy_end {
    struct dc_err err; /* DC_OK; DC_NO_SPACE, DC_DEVICE, DC_CANCELLED */
    bool from_failed;  /* it was the reading that failed              */
    uint64_t zeros;    /* bytes that were zeros                       */
};

struct dc_target_copy_events {
    /* Required. Exactly once, from the loop: the relay is freed, nobody uses the targets. */
    void (*done)(void *arg, const struct dc_target_copy_end *end);
    void *arg;
};

/*
 * n ranges, 1 to DC_TARGET_COPY_RANGES. Nobody writes other bytes there meanwhile, in either target, and
 * both stay open until done(). What a file `from` lacks reads as zeros. DC_NO_MEMORY, DC_EXHAUSTED.
 */
int dc_target_copy_start(struct dc_loop *loop, const struct dc_target *from,
                         const struct dc_target *to, const struct dc_target_copy_range *ranges,
                         size_t n, const struct dc_target_copy_events *events,
                         struct dc_target_copy **ret, struct dc_err *err);
/* Ask it to end: done() comes once what is under way is home. */
void dc_target_copy_cancel(struct dc_target_copy *r);
