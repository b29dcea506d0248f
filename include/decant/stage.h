// SPDX-License-Identifier: Apache-2.0
/*
 * decant/stage.h - the interface of a pipeline stage: a source, decoder, image format or
 * filter.
 *
 *     source -> [decode] -> [format] -> [filter ...] -> (driver/engine/fill) -> sink
 *
 * Data is pulled from the sink's end. The fill passes one of the sink's aligned buffers to the
 * last stage, and each stage pulls from its upstream stage. Nothing is pulled while no buffer
 * is free, which provides back-pressure.
 *
 * If the caller sets `span->keep`, the stage may keep the buffer and fill it asynchronously, as
 * data arrives from the network or from a worker thread. It then returns DC_PULL_WAIT with
 * `span->buf` set to NULL. Kept buffers are filled to capacity, unless the data ends, and are
 * returned in the order in which they were received. With DC_PULL_SPAN, the stage swaps the
 * oldest kept buffer for the buffer passed to that call; the two may be the same. A caller that
 * has set `keep` must go on setting it until DC_PULL_END or a seek.
 *
 * Only one thread may use a pipeline at a time. A stage's worker threads are invisible to the
 * caller. This header is internal and is not installed.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

enum dc_span_kind { DC_SPAN_DATA, DC_SPAN_ZERO };

/* A range of the volume that holds either data or zeros. Stages pass spans to each other. */
struct dc_span {
    enum dc_span_kind kind;
    uint64_t off; /* The offset in bytes from the start of the volume. */
    /*
     * The length in bytes, never 0. A data span is at most `cap` long. A zero span may be
     * longer, but a source returns such a span only if `whole_holes` is set.
     */
    uint64_t len;
    void *buf;  /* The caller's buffer. NULL after DC_PULL_WAIT if the stage kept it. */
    size_t cap; /* The capacity of `buf`, never 0. Updated when a kept buffer is swapped in. */
    /*
     * Set by the caller to let the stage keep `buf`. All such buffers must come from one pool
     * and have the same size, although `cap` may be smaller.
     */
    bool keep;
    /*
     * Set by the caller to let a source return a hole of any length as one span, in multiples
     * of 4 KiB.
     */
    bool whole_holes;
};

/* A frame boundary in compressed data, at which decompression can begin. */
struct dc_stream_point {
    uint64_t in, out; /* Its offset before and after decompression. */
};

/* An offset in decompressed data, and a point at or before it. */
struct dc_stream_position {
    struct dc_stream_point point;
    uint64_t at;
};

enum dc_pull {
    DC_PULL_SPAN, /* `*span` holds the next span. */
    DC_PULL_WAIT, /* No data is ready. The stage calls its waker when there may be more. */
    /*
     * The data has ended. The caller owns all buffers again, and `span->buf` is the one that it
     * passed to this call.
     */
    DC_PULL_END,
    /*
     * The stage failed and set `*err`. The caller owns all buffers again, and may only close
     * the stage.
     */
    DC_PULL_FAIL,
};

struct dc_stage;

struct dc_stage_ops {
    const char *name; /* The stage's name in errors and metrics, such as "http" or "raw". */

    /*
     * Required. Produces the next span without blocking. Spans never overlap, and together
     * cover the whole output. Their offsets ascend unless `scattered` is set.
     */
    enum dc_pull (*pull)(struct dc_stage *st, struct dc_span *span, struct dc_err *err);

    /*
     * Optional. Makes the following pulls return `len` bytes of this stage's output, starting
     * at `off`. UINT64_MAX means all remaining bytes. Allowed at any point, even after
     * DC_PULL_END. The caller gets all kept buffers back. Without seek(), an interrupted fill
     * restarts at offset 0.
     */
    int (*seek)(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err);

    /*
     * Required. Frees this stage, but not `st->up`. Nothing writes to kept buffers after it
     * returns.
     */
    void (*close)(struct dc_stage *st);
    bool scattered; /* The stage returns spans in any order of offsets. */
};

/* The state common to all stages. Each implementation embeds it as its first member. */
struct dc_stage {
    const struct dc_stage_ops *ops;
    struct dc_stage *up; /* The upstream stage, owned by the pipeline. NULL for a source. */
    /*
     * How many of the caller's buffers the stage may keep at once, including those that it
     * passes upstream. Set when the stage is opened.
     */
    unsigned keeps;
    enum dc_pull last; /* The result of the latest pull. */
    /* The numbers of pulls, data bytes and zero bytes, maintained by dc_stage_pull(). */
    uint64_t calls, data, zeros;
};

/*
 * A callback that signals that a stage may have data again after DC_PULL_WAIT. A stage copies
 * the struct, and calls it from the owning thread's event loop, never from inside pull().
 */
struct dc_waker {
    void (*wake)(void *arg);
    void *arg;
};

/* Calls the stage's pull() and checks its arguments and result. Also updates the counters. */
enum dc_pull dc_stage_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err);

/* Returns whether this stage and all upstream stages can seek. */
bool dc_stage_can_seek(const struct dc_stage *st);

/* Calls the stage's seek(). Fails with DC_UNSUPPORTED if the stage has none. */
int dc_stage_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err);

/* Closes `st` and all upstream stages, starting with the source. `st` may be NULL. */
void dc_stage_close(struct dc_stage *st);
