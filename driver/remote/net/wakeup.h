// SPDX-License-Identifier: Apache-2.0
/*
 * net/wakeup.h - how a stage's own thread tells the loop that there is something to pull.
 *
 * An eventfd of its own rather than posted work: closing a stage takes it out of the loop at once,
 * signalled or not.
 */
#pragma once
#include "decant/stage.h"
#include "net/loop.h"

/* Part of the stage's own struct, which stays put. */
struct dc_wakeup {
    struct dc_loop_fd w;
    struct dc_loop *loop;
    struct dc_waker waker;
};

/*
 * loop NULL (tests that just pull again): nobody hears it. Failing or not, dc_wakeup_close() may
 * follow.
 */
int dc_wakeup_open(struct dc_wakeup *b, struct dc_loop *loop, struct dc_waker waker,
                   struct dc_err *err);
/* Any thread: the waker runs on the loop soon, once for however many signals before. */
void dc_wakeup_signal(struct dc_wakeup *b);
/* Nobody signals any more. Also from inside the waker. */
void dc_wakeup_close(struct dc_wakeup *b);
