// SPDX-License-Identifier: Apache-2.0
/*
 * sink/write_buffers.h - buffer and request management shared by all write engines.
 *
 *   borrow: free -> borrowed     submit: ready -> kernel
 *   put:    borrowed -> ready    reap:   kernel -> free
 *
 * An unfinished request (a short write, a long zero range or an unsupported zeroing method)
 * goes back on the ready list. After the first error, completed requests are only released.
 *
 * Several sinks can write from one buffer, which is free again once all their requests have
 * completed. A sink with a `buffer_owner` has its own request slots and holds the owner's
 * buffer for each write. Its slots take turns using one private buffer for writing zeros.
 */
#pragma once
#include "sink/io_request.h"
#include "sink/sinks.h"

enum { SINK_MAX_SLOTS = 256 };

/*
 * Flush early after this many bytes, if the target was busy for at most this share of the time.
 * A target may block writes while it flushes, so flushes must be short enough for the buffers
 * to absorb the incoming data.
 */
enum { EARLY_FLUSH_BYTES = 16 << 20, EARLY_FLUSH_BUSY_PERCENT = 66 };

/* Target activity since the last flush ended. */
struct write_buffers_load {
    uint64_t bytes; /* Data bytes queued, excluding zeros. */
    /* Start of the period, and time spent with requests in flight. */
    uint64_t since_ns, busy_ns;
    uint64_t busy_since_ns;
};

/* Must be the first member of any sink that uses it. */
struct write_buffers {
    struct dc_sink k;
    int target;                   /* The target's descriptor (borrowed). */
    uint64_t end;                 /* Size of the target. */
    struct dc_sink *buffer_owner; /* NULL if this sink has its own buffers. */
    bool device;                  /* The target is a block device. */
    uint32_t chunk;               /* Allocation unit of a thin device, or 0. */
    bool zeroes_chunks;           /* Send zeroing commands only for whole chunks. */
    bool reads_zero;              /* The target already reads as zeros, so skip zeroing. */
    bool failed;                  /* An error occurred, so no more requests are submitted. */
    /* The best zeroing method that the target has not rejected. */
    enum io_request_op zero_method;
    uint64_t zero_max; /* Size limit for zeroing requests, adapted to their speed. */
    char *mem; /* Memory for all buffers. With a `buffer_owner`, a single buffer for zeroing. */
    size_t mem_bytes, slot_bytes;
    unsigned n_slots;
    struct io_request slot[SINK_MAX_SLOTS];
    struct io_request *free;
    struct io_request *ready, **ready_end; /* Queue of requests waiting to be submitted. */
    /* With a `buffer_owner`: the request that uses `mem`, and those waiting for it. */
    struct io_request *mem_user, *waiting;
    /* Has no buffer. Counts as in flight only for an early flush (SYNC_AHEAD). */
    struct io_request flush;
    enum { SYNC_IDLE, SYNC_AHEAD, SYNC_REQUESTED, SYNC_OK, SYNC_BAD } sync;
    int sync_res;
    struct write_buffers_load load;
    struct io_zeroing_stats stats;
};

static inline struct write_buffers *write_buffers_of(struct dc_sink *k)
{
    return (struct write_buffers *)(void *)k;
}

/*
 * Allocates the buffers and slots. `target` may be NULL if the engine implements `put` itself.
 * Fails with DC_NO_MEMORY.
 */
int write_buffers_init(struct write_buffers *w, const struct dc_sink_ops *ops,
                       const struct dc_target *target, const struct dc_sink_options *options,
                       struct dc_err *err);
void write_buffers_done(struct write_buffers *w);

/* --- Implementations of `dc_sink_ops` --- */

bool write_buffers_borrow(struct dc_sink *k, struct dc_span *span);
int write_buffers_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err);
void write_buffers_give_back(struct dc_sink *k, struct dc_span *span);
void write_buffers_hold(struct dc_sink *k, void *buf);
void write_buffers_release(struct dc_sink *k, void *buf);
void write_buffers_flush_ahead(struct dc_sink *k);
enum dc_sync write_buffers_sync(struct dc_sink *k, struct dc_err *err);

/* --- Helpers for write engines --- */

/* Removes and returns the list of ready requests, which the caller must submit. */
struct io_request *write_buffers_take_ready(struct write_buffers *w);
/*
 * Processes a completion, where `res` is a byte count or -errno. Only the sink's first error is
 * stored in `err`.
 */
void write_buffers_completed(struct write_buffers *w, struct io_request *s, int res,
                             struct dc_err *err);
/*
 * Call after a batch of completions. Resubmits unfinished requests, or releases them after an
 * error.
 */
int write_buffers_reaped(struct write_buffers *w, bool failed_before, struct dc_err *err);
/* Marks the sink as failed and releases all unsubmitted requests. */
void write_buffers_stop(struct write_buffers *w);
