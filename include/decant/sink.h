// SPDX-License-Identifier: Apache-2.0
/*
 * decant/sink.h - where a volume's bytes go: a block device, a file, or nowhere (tests).
 *
 * The sink owns the buffers. The fill borrows one, has the pipeline fill it, and gives
 * it back as a span to write (put) or unused (give_back). Words for progress, in this order:
 * submitted (given to the kernel), written (completed), durable (flushed).
 *
 * A sink belongs to one thread at a time.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "decant/stage.h"

struct dc_sink;

enum dc_sync {
    DC_SYNC_DONE, /* everything put before the first call is durable  */
    DC_SYNC_WAIT, /* in progress: call again when the sink's fd wakes */
    DC_SYNC_FAIL, /* *err says why                                    */
};

struct dc_sink_ops {
    const char *name;
    /* Required. Set span->buf and span->cap to a free buffer; false: none is free now. */
    bool (*borrow)(struct dc_sink *k, struct dc_span *span);
    /* Required. Take a filled span: DATA in the borrowed buffer, or ZERO (buffer handed back). Cuts
     * span->len where the volume ends inside its last block. */
    int (*put)(struct dc_sink *k, struct dc_span *span, struct dc_err *err);
    /* Required. Take a borrowed buffer back unused. */
    void (*give_back)(struct dc_sink *k, struct dc_span *span);
    /*
     * Optional; NULL: its buffers serve no other sink. A buffer that has been put stays as it is
     * until each hold is released: somebody else writes from it too.
     */
    void (*hold)(struct dc_sink *k, void *buf);
    void (*release)(struct dc_sink *k, void *buf);
    /* Required. Give all new work to the kernel in one call. */
    int (*submit)(struct dc_sink *k, struct dc_err *err);
    /* Required. Take in what has completed; after a failure the rest is only counted home. */
    int (*reap)(struct dc_sink *k, struct dc_err *err);
    /* Optional. No put comes any more: for sinks that read a stream (archive). Before the last sync. */
    void (*end)(struct dc_sink *k);
    /*
     * Optional. If the target waits for the source and much is not flushed, add a flush to the new work, so that the next sync is
     * short. It is in flight like a write and fails like one; puts go on, and nothing is durable by it.
     */
    void (*flush_ahead)(struct dc_sink *k);
    /* Required. Flush to stable storage without blocking. Only with nothing in flight. */
    enum dc_sync (*sync)(struct dc_sink *k, struct dc_err *err);
    /* Required. Waits for what is in flight, then frees. Buffers die here. */
    void (*close)(struct dc_sink *k);
};

/* First member of every sink's own struct. */
struct dc_sink {
    const struct dc_sink_ops *ops;
    uint64_t size;  /* bytes that can be put, from 0: whole blocks */
    uint32_t block; /* bytes; offsets and lengths are multiples but the last */
    int fd;         /* readable when reap() has work; -1: always ready */
    bool stream;    /* wants all bytes in order, as DATA, in any length; no sync but the last */
    unsigned in_flight;                   /* requests given to the kernel and not yet home */
    uint64_t submitted, written, durable; /* bytes, DATA and ZERO alike */
};

bool dc_sink_borrow(struct dc_sink *k, struct dc_span *span);
/* The only caller of ops->put: checks range and alignment first. */
int dc_sink_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err);
void dc_sink_give_back(struct dc_sink *k, struct dc_span *span);
void dc_sink_hold(struct dc_sink *k, void *buf);
void dc_sink_release(struct dc_sink *k, void *buf);
int dc_sink_submit(struct dc_sink *k, struct dc_err *err);
int dc_sink_reap(struct dc_sink *k, struct dc_err *err);
void dc_sink_end(struct dc_sink *k);
void dc_sink_flush_ahead(struct dc_sink *k);
enum dc_sync dc_sink_sync(struct dc_sink *k, struct dc_err *err);
void dc_sink_close(struct dc_sink *k); /* NULL is allowed */
