// SPDX-License-Identifier: Apache-2.0
/*
 * net/wakeup.h - lets a pipeline stage's worker thread notify the event loop that data is
 * ready.
 *
 * This uses a dedicated eventfd instead of posted work, so that closing a stage also cancels
 * any pending notification.
 */
#pragma once
#include "decant/stage.h"
#include "net/loop.h"

/* Embed this in the stage's struct, which must not move in memory. */
struct dc_wakeup {
    struct dc_loop_fd w;
    struct dc_loop *loop;
    struct dc_waker waker;
};

/*
 * Registers the wakeup with the loop. If loop is NULL, as in tests that poll, signals are
 * ignored. dc_wakeup_close() is safe even after a failure.
 */
int dc_wakeup_open(struct dc_wakeup *b, struct dc_loop *loop, struct dc_waker waker,
                   struct dc_err *err);
/* Schedules the waker to run on the loop. Thread-safe. Multiple signals are coalesced. */
void dc_wakeup_signal(struct dc_wakeup *b);
/* Call this once no thread can signal any more. May be called from the waker. */
void dc_wakeup_close(struct dc_wakeup *b);
