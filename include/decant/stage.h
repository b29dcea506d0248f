// SPDX-License-Identifier: Apache-2.0
/*
 * decant/stage.h - one step of a pipeline: source, decoder, format or filter.
 *
 * The sink's side pulls: it gives an aligned buffer, each stage asks the one above it, and
 * the bytes land in the borrowed buffer. No free buffer, no pull: back-pressure costs no code.
 *
 *     source -> [decode] -> [format] -> [filter ...] -> (driver/engine/fill) -> sink
 *
 * A pipeline and its stages belong to one thread at a time; what threads a stage has of its own
 * nobody sees.
 *
 * Kept buffers. A caller may let the stage keep the borrowed buffer (span->keep): the stage then
 * answers WAIT with span->buf NULL and fills the buffer in its own time: a receiver while the
 * network brings bytes, a decoder or digest in a thread. Kept buffers are filled in the order in
 * which they came, each to its cap unless the stage's bytes end, and come back in that order: a
 * SPAN answer puts the oldest one into the place of the buffer borrowed with that pull, which is then
 * the stage's (kept in its turn, or the very one that is returned). A caller that has begun to
 * let buffers be kept goes on so until END or a seek.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

enum dc_span_kind { DC_SPAN_DATA, DC_SPAN_ZERO };

/* What flows through the engine: a run of bytes of the volume, with or without content. */
struct dc_span {
    enum dc_span_kind kind;
    uint64_t off;     /* bytes from the start of the volume                             */
    uint64_t len;     /* bytes, > 0; DATA: <= cap; ZERO: may be longer than cap, of a
                     source only with whole_holes                                   */
    void *buf;        /* the caller's; len bytes if DATA. NULL after WAIT: kept   */
    size_t cap;       /* bytes at buf, > 0; goes with buf when a kept one comes back    */
    bool keep;        /* set by the caller: the stage may keep buf. All that one caller
                     lets be kept are of one pool, equal in size (cap may be less)  */
    bool whole_holes; /* set by the caller: a source may answer with a hole in one piece,
                         a multiple of 4 KiB, however long it is                     */
};

enum dc_pull {
    DC_PULL_SPAN, /* *span is filled */
    DC_PULL_WAIT, /* nothing yet: the stage's waker runs when there may be more */
    /* No more, ever. All buffers are the caller's again; span->buf is the one of this pull. */
    DC_PULL_END,
    DC_PULL_FAIL, /* *err says why; only close() may follow, buffers are as after END */
};

struct dc_stage;

struct dc_stage_ops {
    const char *name; /* "http", "raw", "zero-detect": appears in errors and metrics */
    /*
     * Required. Spans do not overlap and leave no gap in the end. They come in rising order of
     * off, but for a format with `scattered`. Never blocks.
     */
    enum dc_pull (*pull)(struct dc_stage *st, struct dc_span *span, struct dc_err *err);
    /*
     * Optional; NULL: streaming only, the fill starts at 0 again. The next pulls answer from off
     * on, in bytes of this stage's output, and END after len bytes (UINT64_MAX: all there are).
     * Allowed before the first pull, after any, and after END. Kept buffers are the caller's
     * again.
     */
    int (*seek)(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err);
    /* Required. Frees st only; the pipeline closes st->up. Nobody writes into kept buffers any
     * more once it has returned. */
    void (*close)(struct dc_stage *st);
    bool scattered; /* spans come in any order of off */
};

/* First member of every stage's own struct. */
struct dc_stage {
    const struct dc_stage_ops *ops;
    struct dc_stage *up;         /* NULL for a source; owned by the pipeline               */
    unsigned keeps;              /* caller's buffers that it may keep at once, with those that
                                    it hands on to `up`; set when it is opened              */
    enum dc_pull last;           /* answer of the latest pull                              */
    uint64_t calls, data, zeros; /* kept by dc_stage_pull() alone; bytes                   */
};

/*
 * Whom to tell that a stage which answered WAIT may have more. Stages keep a copy and call it
 * from the owning thread's loop, never from inside pull().
 */
struct dc_waker {
    void (*wake)(void *arg);
    void *arg;
};

/*
 * The only caller of ops->pull: checks the contract on the way in and out, counts, and names
 * the failing stage in *err.
 */
enum dc_pull dc_stage_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err);

/* Whether this stage and all above it can seek. */
bool dc_stage_can_seek(const struct dc_stage *st);
/* The only caller of ops->seek. DC_UNSUPPORTED when the stage has none. */
int dc_stage_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err);

/* Close st and every stage above it, the source first. NULL is allowed. */
void dc_stage_close(struct dc_stage *st);
