// SPDX-License-Identifier: Apache-2.0
/*
 * sink/write_buffers.h - the buffers of a sink, and what becomes of each; the same for all engines.
 *
 *   borrow: free -> borrowed    put: borrowed -> ready    submit: ready -> kernel    reap: kernel -> free
 *
 * A completion that asks for more (short write, long zero range, another way to zero) puts its
 * slot back on the ready list. After the first failure slots are only counted home.
 *
 * One buffer may serve many sinks: the owner's slot is free again once its own request and those
 * of all others are home. A sink with a buffer owner has slots, and takes the buffer with each put. For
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
struct write_buffers_load {
    uint64_t bytes;             /* of data */
    uint64_t since_ns, busy_ns; /* busy: with anything in flight */
    uint64_t busy_since_ns;
};

/* First member of every sink that has one. */
struct write_buffers {
    struct dc_sink k;
    int target;                   /* borrowed                                          */
    uint64_t end;                 /* bytes of the target                               */
    struct dc_sink *buffer_owner; /* NULL: the buffers are ours                        */
    bool device;                  /* it is a block device                              */
    uint32_t chunk;               /* see dc_target                                     */
    bool zeroes_chunks;           /* the same                                          */
    bool reads_zero;              /* zeros need no request                             */
    bool failed;                  /* from now on slots are only counted home           */
    enum io_request_how zero_how; /* the first way that this target has not refused    */
    uint64_t zero_most;           /* bytes that one request zeroes, as fast as they go  */
    char *mem;                    /* with a buffer owner: one buffer, for zeros by hand      */
    size_t mem_bytes, slot_bytes;
    unsigned n_slots;
    struct io_request slot[WINDOW_SLOTS];
    struct io_request *free;
    struct io_request *ready, **ready_end; /* for the engine's submit() to take           */
    struct io_request *mem_user,
        *waiting;            /* with a buffer owner: who has mem, and who comes next */
    struct io_request flush; /* has no buffer; counted in flight only when ahead */
    enum { SYNC_IDLE, SYNC_AHEAD, SYNC_ASKED, SYNC_OK, SYNC_BAD } sync;
    int sync_res;
    struct write_buffers_load load;
    struct io_survey survey;
};

static inline struct write_buffers *write_buffers_of(struct dc_sink *k)
{
    return (struct write_buffers *)(void *)k;
}

/* Buffers and slots. target NULL: there is none, and put is the engine's. DC_NO_MEMORY. */
int write_buffers_init(struct write_buffers *w, const struct dc_sink_ops *ops,
                       const struct dc_target *target, const struct dc_sink_options *options,
                       struct dc_err *err);
void write_buffers_done(struct write_buffers *w);

/* --- For the engine's table --- */

bool write_buffers_borrow(struct dc_sink *k, struct dc_span *span);
int write_buffers_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err);
void write_buffers_give_back(struct dc_sink *k, struct dc_span *span);
void write_buffers_hold(struct dc_sink *k, void *buf);
void write_buffers_release(struct dc_sink *k, void *buf);
void write_buffers_flush_ahead(struct dc_sink *k);
enum dc_sync write_buffers_sync(struct dc_sink *k, struct dc_err *err);

/* --- For the engine's code --- */

/* All that is ready; the caller gives it to the kernel. */
struct io_request *write_buffers_take_ready(struct write_buffers *w);
/* s has come home from the kernel with res, a count or -errno. The first failure is told. */
void write_buffers_completed(struct write_buffers *w, struct io_request *s, int res,
                             struct dc_err *err);
/* End of a batch: what goes on is submitted, or counted home after a failure. */
int write_buffers_reaped(struct write_buffers *w, bool failed_before, struct dc_err *err);
/* Nothing new is done from now on; what is ready is counted home. */
void write_buffers_stop(struct write_buffers *w);
