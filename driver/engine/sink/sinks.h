// SPDX-License-Identifier: Apache-2.0
/* sink/sinks.h - the sinks there are. */
#pragma once
#include <stddef.h>

#include "decant/fill.h"
#include "decant/sink.h"
#include "sink/target.h"

struct io_uring_params;

struct dc_sink_options {
    enum dc_engine engine;
    unsigned slots;    /* buffers, 1..256: for requests in flight and for stages to keep */
    size_t slot_bytes; /* bytes of a request, a multiple of 4096                        */
    /* Offsets and lengths are multiples of this at least; an odd end of the volume is cut. */
    uint32_t block_least;
    /*
     * Write from this sink's buffers, and lend none: what has been put there is put here too, and
     * is held until it is home. It outlives all that is in flight here. Never more at once than
     * slots, and a target whose block is no larger than the buffer owner's.
     */
    struct dc_sink *buffer_owner;
};
/* 1 MiB x 8: with a queue this deep the device, not the program, is what limits. */
void dc_sink_options_default(struct dc_sink_options *ret);

/*
 * The engine that options->engine names; DC_DEVICE when that is not allowed. AUTO: the ring,
 * and the threads wherever no ring can be had; the log then says so once a process.
 */
int dc_sink_open(const struct dc_target *target, const struct dc_sink_options *options,
                 struct dc_sink **ret, struct dc_err *err);

/*
 * A target behind an io_uring. It borrows target->fd, which outlives it. Opened, used and closed
 * by one thread. DC_UNSUPPORTED when this process may not use io_uring (seccomp, sysctl),
 * DC_NO_MEMORY when it may not lock the memory that one needs.
 */
int dc_sink_uring_open(const struct dc_target *target, const struct dc_sink_options *options,
                       struct dc_sink **ret, struct dc_err *err);

/*
 * For a confined process: a ring that can read, write, zero and flush its one fixed file, and do nothing else.
 * Answers its descriptor, or -errno.
 */
int dc_sink_restricted_ring(struct io_uring_params *ret);
/* Make `target` that file; -1: none. A ring that is merely closed lets go of it some time later. Answers 0 or -errno. */
int dc_sink_aim_ring(int ring, int target);
/* Say that threads write, once a process: an agent on such a node would say it with each fill. */
void dc_sink_log_fallback(const char *reason);

/* A target behind pwrite(2) in a few threads of its own. Works wherever the target does. */
int dc_sink_threads_open(const struct dc_target *target, const struct dc_sink_options *options,
                         struct dc_sink **ret, struct dc_err *err);
