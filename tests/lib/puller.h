// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/puller.h - pulls all data from a stage as the engine does, and checks its use of
 * buffers.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/stage.h"
#include "net/loop.h"

/*
 * An event loop for stages that get t_ears_waker(). A stage that returns WAIT has to wake it.
 */
struct t_ears {
    struct dc_loop *loop;
    bool woken;
};
void t_ears_open(struct t_ears *e);
void t_ears_close(struct t_ears *e);
struct dc_waker t_ears_waker(struct t_ears *e);

struct t_puller {
    size_t cap;          /* The size of each buffer. */
    unsigned spare;      /* Buffers beyond those that the stage may keep; at least 1. */
    bool keep;           /* Allow the stage to keep buffers. */
    struct t_ears *ears; /* If NULL, pull again without waiting for a wake-up. */
    /* Unless 0, stop after this many spans, while the stage still keeps buffers. */
    unsigned stop;
};

struct t_pulled {
    char *data; /* `len` bytes, with holes as zeros. Must be freed. */
    size_t len, room, holes;
    uint64_t off;          /* The offset of data[0]. */
    unsigned spans, moved; /* `moved` counts the spans that came back in another buffer. */
    enum dc_pull last;
    struct dc_err err;
    /*
     * The buffers, which t_pull_end() frees. The stage may write to them until a close or seek.
     */
    struct t_pool *pool;
};

/*
 * Collects contiguous spans until END, FAIL or `stop`. Afterwards, close the stage or seek, and
 * then call t_pull_end().
 */
void t_pull(struct dc_stage *top, const struct t_puller *how, struct t_pulled *ret);
void t_pull_end(struct t_pulled *p);
