// SPDX-License-Identifier: Apache-2.0
/* sink/sinks.h - opens a sink, which writes to a target with io_uring or with threads. */
#pragma once
#include <stddef.h>

#include "decant/fill.h"
#include "decant/sink.h"
#include "sink/target.h"

struct io_uring_params;

struct dc_sink_options {
    enum dc_engine engine;
    /* Number of buffers (1 to 256), for writes in flight and for stages to keep. */
    unsigned slots;
    size_t slot_bytes; /* Size of each buffer, a multiple of 4096. */
    /*
     * Minimum alignment of offsets and lengths. A write past an unaligned end of the volume is
     * shortened.
     */
    uint32_t min_block;
    /*
     * If set, the new sink lends no buffers. It writes spans that were already queued in
     * `buffer_owner`, and holds their buffers until done. The owner must outlive those writes.
     * At most `slots` writes may be in flight, and the target's block size must not exceed the
     * owner's.
     */
    struct dc_sink *buffer_owner;
};
/* Sets 8 buffers of 1 MiB, which is enough to saturate a device. */
void dc_sink_options_default(struct dc_sink_options *ret);

/*
 * Opens a sink with `options->engine`, or fails with DC_DEVICE if that engine is not permitted.
 * DC_ENGINE_AUTO tries io_uring and falls back to threads, which is logged once per process.
 */
int dc_sink_open(const struct dc_target *target, const struct dc_sink_options *options,
                 struct dc_sink **ret, struct dc_err *err);

/*
 * Opens an io_uring sink. `target->fd` must outlive it, and one thread must open, use and close
 * it. Fails with DC_UNSUPPORTED if seccomp or a sysctl forbids io_uring, and with DC_NO_MEMORY
 * if the locked memory limit is too low.
 */
int dc_sink_uring_open(const struct dc_target *target, const struct dc_sink_options *options,
                       struct dc_sink **ret, struct dc_err *err);

/*
 * Creates an io_uring for a sandboxed process that can only read, write, zero and flush one
 * registered file. Returns its descriptor or -errno.
 */
int dc_sink_create_restricted_ring(struct io_uring_params *ret);
/*
 * Registers `target` as the restricted ring's file. Pass -1 to release the file immediately,
 * since closing the ring does that only after a delay. Returns 0 or -errno.
 */
int dc_sink_set_ring_target(int ring, int target);
/* Logs the fallback from io_uring to threads, once per process rather than for every fill. */
void dc_sink_log_fallback(const char *reason);

/* Suppresses that message, for a program whose standard error carries JSON progress. */
void dc_sink_silence_fallback(void);

/* Opens a sink that calls pwrite() in a few threads. It works with any target. */
int dc_sink_threads_open(const struct dc_target *target, const struct dc_sink_options *options,
                         struct dc_sink **ret, struct dc_err *err);
