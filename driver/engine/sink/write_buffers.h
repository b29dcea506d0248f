// SPDX-License-Identifier: Apache-2.0
/*
 * sink/write_buffers.h - the buffers of a sink, and what becomes of each; the same for all engines.
 *
 *   lend: free -> lent    put: lent -> ready    submit: ready -> kernel    reap: kernel -> free
 *
 * A completion that asks for more (short write, long zero range, another way to zero) puts its
 * slot back on the ready list. After the first failure slots are only counted home.
 *
 * One buffer may serve many windows: the owner's slot is free again once its own request and those
 * of all others are home. A window with a lender has slots, and takes the buffer with each put. For
 * zeros by hand it has one buffer of its own, which its slots use in turn.
 */
#pragma once
#include "sink/io_request.h"
#include "sink/sinks.h"

enum { WINDOW_SLOTS = 256 };

/*
 * A flush ahead is due after so many bytes, as a target may take no writes while it flushes and the buffers have to
 * take what comes meanwhile; and only where it was busy for no more than this share of the time.
 */
enum { WINDOW_AHEAD_BYTES = 16 << 20, WINDOW_AHEAD_BUSY_PERCENT = 66 };

/* What the target has done since the last flush ended. */
struct window_load {
    uint64_t bytes;             /* of data */
    uint64_t since_ns, busy_ns; /* busy: with anything in flight */
    uint64_t busy_since_ns;
};

/* First member of every sink that has one. */
struct window {
    struct dc_sink k;
    int target;             /* borrowed                                          */
    uint64_t end;           /* bytes of the target                               */
    struct dc_sink *lender; /* NULL: the buffers are ours                        */
    bool device;            /* it is a block device                              */
    uint32_t chunk;         /* see dc_target                                     */
    bool reads_zero;        /* zeros need no request                             */
    bool failed;            /* from now on slots are only counted home           */
    enum slot_how zero_how; /* the first way that this target has not refused    */
    uint64_t zero_most;     /* bytes that one request zeroes, as fast as they go  */
    char *mem;              /* with a lender: one buffer, for zeros by hand      */
    size_t mem_bytes, slot_bytes;
    unsigned n_slots;
    struct slot slot[WINDOW_SLOTS];
    struct slot *free;
    struct slot *ready, **ready_end; /* for the engine's submit() to take           */
    struct slot *mem_user, *waiting; /* with a lender: who has mem, and who comes next */
    struct slot flush;               /* has no buffer; counted in flight only when ahead */
    enum { SYNC_IDLE, SYNC_AHEAD, SYNC_ASKED, SYNC_OK, SYNC_BAD } sync;
    int sync_res;
    struct window_load load;
};

static inline struct window *window_of(struct dc_sink *k)
{
    return (struct window *)(void *)k;
}

/* Buffers and slots. target NULL: there is none, and put is the engine's. DC_NO_MEMORY. */
int window_init(struct window *w, const struct dc_sink_ops *ops, const struct dc_target *target,
                const struct dc_sink_ways *ways, struct dc_err *err);
void window_done(struct window *w);

/* --- For the engine's table --- */

bool window_lend(struct dc_sink *k, struct dc_span *span);
int window_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err);
void window_give_back(struct dc_sink *k, struct dc_span *span);
void window_hold(struct dc_sink *k, void *buf);
void window_release(struct dc_sink *k, void *buf);
void window_flush_ahead(struct dc_sink *k);
enum dc_sync window_sync(struct dc_sink *k, struct dc_err *err);

/* --- For the engine's code --- */

/* All that is ready; the caller gives it to the kernel. */
struct slot *window_take_ready(struct window *w);
/* s has come home from the kernel with res, a count or -errno. The first failure is told. */
void window_completed(struct window *w, struct slot *s, int res, struct dc_err *err);
/* End of a batch: what goes on is submitted, or counted home after a failure. */
int window_reaped(struct window *w, bool failed_before, struct dc_err *err);
/* Nothing new is done from now on; what is ready is counted home. */
void window_stop(struct window *w);
