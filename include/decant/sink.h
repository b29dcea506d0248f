// SPDX-License-Identifier: Apache-2.0
/*
 * decant/sink.h - the interface of a sink, which writes the output of a fill to its target.
 *
 * The sink owns the buffers. A fill borrows a buffer, has the pipeline fill it, and returns it
 * with put() to have it written, or with give_back() if it is unused. Data is first "submitted"
 * to the kernel, then "written" when the request completes, and "durable" after a flush.
 *
 * Only one thread may use a sink at a time. This header is internal and is not installed.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "decant/stage.h"

struct dc_sink;

enum dc_sync {
    DC_SYNC_DONE, /* All data that was put before the first sync() call is durable. */
    DC_SYNC_WAIT, /* The flush is running. Call again when the sink's `fd` is readable. */
    DC_SYNC_FAIL, /* The flush failed, and `*err` is set. */
};

struct dc_sink_ops {
    const char *name;

    /*
     * Required. Sets `span->buf` and `span->cap` to a free buffer. Returns false if all buffers
     * are in use.
     */
    bool (*borrow)(struct dc_sink *k, struct dc_span *span);

    /*
     * Required. Queues a span for writing and takes its buffer back, even for DC_SPAN_ZERO.
     * Shortens `span->len` if the volume ends inside the span's last block.
     */
    int (*put)(struct dc_sink *k, struct dc_span *span, struct dc_err *err);

    /* Required. Takes back a borrowed buffer without writing it. */
    void (*give_back)(struct dc_sink *k, struct dc_span *span);

    /*
     * Optional. Keeps a buffer unchanged after put(), so that another sink can write from it
     * too. The buffer is reused once release() has been called for every hold().
     */
    void (*hold)(struct dc_sink *k, void *buf);
    void (*release)(struct dc_sink *k, void *buf);

    /* Required. Submits all queued requests to the kernel in one call. */
    int (*submit)(struct dc_sink *k, struct dc_err *err);

    /*
     * Required. Processes completed requests. After a failure, the remaining completions are
     * only counted.
     */
    int (*reap)(struct dc_sink *k, struct dc_err *err);

    /*
     * Optional. Signals the end of the input to a sink that parses a stream, such as an
     * archive. Called before the last sync().
     */
    void (*end)(struct dc_sink *k);

    /*
     * Optional. Queues a background flush if the target is waiting for the source and much data
     * is unflushed, so that the next sync() is short. The flush counts as in flight and can
     * fail like a write. It does not block put() or advance `durable`.
     */
    void (*flush_ahead)(struct dc_sink *k);

    /* Required. Flushes to stable storage without blocking. No request may be in flight. */
    enum dc_sync (*sync)(struct dc_sink *k, struct dc_err *err);

    /* Required. Waits for the requests in flight, then frees the sink and its buffers. */
    void (*close)(struct dc_sink *k);
};

/* The state common to all sinks. Each implementation embeds it as its first member. */
struct dc_sink {
    const struct dc_sink_ops *ops;
    uint64_t size;  /* The capacity in bytes, a multiple of `block`. */
    uint32_t block; /* The alignment of all offsets, and of all lengths except the last. */
    int fd; /* Readable when reap() has work to do, or -1 if the sink is always ready. */
    /*
     * The sink needs all bytes in order as DC_SPAN_DATA spans of any length, and can be synced
     * only at the end.
     */
    bool stream;
    unsigned in_flight; /* Requests that were submitted and have not completed. */
    uint64_t submitted, written, durable; /* Byte counts, which include zeroed ranges. */
};

bool dc_sink_borrow(struct dc_sink *k, struct dc_span *span);

/* Checks the range and alignment of a span, then passes it to the sink's put(). */
int dc_sink_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err);
void dc_sink_give_back(struct dc_sink *k, struct dc_span *span);
void dc_sink_hold(struct dc_sink *k, void *buf);
void dc_sink_release(struct dc_sink *k, void *buf);
int dc_sink_submit(struct dc_sink *k, struct dc_err *err);
int dc_sink_reap(struct dc_sink *k, struct dc_err *err);
void dc_sink_end(struct dc_sink *k);
void dc_sink_flush_ahead(struct dc_sink *k);
enum dc_sync dc_sink_sync(struct dc_sink *k, struct dc_err *err);
void dc_sink_close(struct dc_sink *k); /* `k` may be NULL. */
