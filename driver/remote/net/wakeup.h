// SPDX-License-Identifier: Apache-2.0
/*
 * net/wakeup.h - how a stage's own thread tells the loop that there is something to pull.
 *
 * An eventfd of its own rather than posted work: closing a stage takes it out of the loop at once,
 * rung or not.
 */
#pragma once
#include "decant/stage.h"
#include "net/loop.h"

/* Part of the stage's own struct, which stays put. */
struct dc_bell {
    struct dc_loop_fd w;
    struct dc_loop *loop;
    struct dc_waker waker;
};

/*
 * loop NULL (tests that just pull again): nobody hears it. Failing or not, dc_bell_close() may
 * follow.
 */
int dc_bell_open(struct dc_bell *b, struct dc_loop *loop, struct dc_waker waker,
                 struct dc_err *err);
/* Any thread: the waker runs on the loop soon, once for however many rings before. */
void dc_bell_ring(struct dc_bell *b);
/* Nobody rings any more. Also from inside the waker. */
void dc_bell_close(struct dc_bell *b);
