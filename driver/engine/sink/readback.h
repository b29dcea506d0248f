// SPDX-License-Identifier: Apache-2.0
/*
 * sink/readback.h - read back what was written, and compare its checksum.
 *
 * From the device, not from the page cache: with O_DIRECT where the target is open so. Elsewhere
 * what is cached is flushed and dropped first; what the kernel does not drop (a file in memory,
 * pages that others use) is read from there.
 *
 * In a few threads of its own with a buffer each; holes of files are skipped. Everything below
 * belongs to the loop's thread.
 */
#pragma once
#include "net/loop.h"
#include "sink/content_checksum.h"
#include "sink/target.h"

struct dc_readback;

struct dc_readback_events {
    /*
     * Required. Exactly once, from the loop: DC_OK; DC_DEVICE when it differs or cannot be read;
     * DC_CANCELLED. The read-back is freed already, and nobody uses the target any more.
     */
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
};

/*
 * Read [0, bytes) of a target that is not written meanwhile and stays open until done(). A file
 * may still be shorter: what it lacks reads as zeros. memory_bytes: for all buffers, 64 KiB at
 * least; more than 4 MiB are not used. DC_NO_MEMORY, DC_EXHAUSTED.
 */
int dc_readback_start(struct dc_loop *loop, const struct dc_target *target, uint64_t bytes,
                      uint64_t memory_bytes, const struct dc_sum *want,
                      const struct dc_readback_events *events, struct dc_readback **ret,
                      struct dc_err *err);
/* Bytes that have been read so far; holes count. */
uint64_t dc_readback_bytes(const struct dc_readback *rb);
/* Ask it to end: done() comes once the reads that are under way are home. */
void dc_readback_cancel(struct dc_readback *rb);
