// SPDX-License-Identifier: Apache-2.0
/*
 * sink/readback.h - reads the target back and verifies its checksum.
 *
 * Reads bypass the page cache if the target uses O_DIRECT. Otherwise the cache is flushed and
 * dropped first, although the kernel may keep some pages (tmpfs files, or pages used by
 * others).
 *
 * Several reads are in flight, and holes in files are skipped. Call these functions only
 * from the event loop's thread.
 */
#pragma once
#include "net/loop.h"
#include "sink/content_checksum.h"
#include "sink/target.h"

struct dc_readback;

struct dc_readback_events {
    /*
     * Required. Called exactly once on the event loop, with DC_OK, DC_DEVICE (mismatch or read
     * error), DC_NO_MEMORY or DC_CANCELLED. By then the read-back is freed and has stopped
     * using the target.
     */
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
};

/*
 * Starts verifying the first `bytes` of the target against `want`. The target must stay open
 * and unmodified until `done` is called. A shorter file is treated as padded with zeros. The
 * buffers take `memory_bytes`, clamped to between 64 KiB and 4 MiB. Fails with DC_NO_MEMORY or
 * DC_EXHAUSTED.
 */
int dc_readback_start(struct dc_loop *loop, const struct dc_target *target, uint64_t bytes,
                      uint64_t memory_bytes, const struct dc_sum *want,
                      const struct dc_readback_events *events, struct dc_readback **ret,
                      struct dc_err *err);
/* Returns the bytes verified so far, including holes. */
uint64_t dc_readback_bytes(const struct dc_readback *rb);
/* Requests cancellation. `done` is called when the running reads have completed. */
void dc_readback_cancel(struct dc_readback *rb);
