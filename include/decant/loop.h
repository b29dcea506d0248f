// SPDX-License-Identifier: Apache-2.0
/*
 * decant/loop.h - the event loop on which fills and probes run.
 *
 * Only the thread that runs a loop may use the loop and its fills and probes. The exceptions
 * are dc_loop_post() and dc_loop_stop().
 */
#pragma once
#include "decant/api.h"
#include "decant/err.h"

DC_API_BEGIN

/* An event loop. It has no thread of its own; run it with dc_loop_run() or dc_loop_step(). */
struct dc_loop;

/*
 * Creates an event loop. Can be called from any thread.
 *
 * Returns 0 and stores the loop in `*ret`; free it with dc_loop_free(). On failure, returns -1
 * with DC_NO_MEMORY, or with DC_INTERNAL if a system call failed.
 */
DC_API int dc_loop_new(struct dc_loop **ret, struct dc_err *err);

/*
 * Frees a loop that no thread is using. All of its fills and probes must have ended. Posted
 * work that has not run is dropped. `loop` may be NULL.
 */
DC_API void dc_loop_free(struct dc_loop *loop);

/*
 * Runs the loop on the calling thread until dc_loop_stop() is called.
 *
 * Returns 0 and leaves `*err` unchanged, or returns -1 with DC_INTERNAL if epoll_wait(2) fails.
 * The errors of fills and probes go to their callbacks instead.
 */
DC_API int dc_loop_run(struct dc_loop *loop, struct dc_err *err);

/*
 * Waits for events once, and runs the callbacks that are due on the calling thread. Waits for
 * at most `max_wait_ms`, or without a limit if that is -1.
 *
 * Returns 0 and leaves `*err` unchanged, even after a timeout or a signal. Returns -1 with
 * DC_INTERNAL if epoll_wait(2) fails.
 */
DC_API int dc_loop_step(struct dc_loop *loop, int max_wait_ms, struct dc_err *err);

/*
 * Makes the current call of dc_loop_run() return, or the next one if the loop is not running.
 * Can be called from any thread and from a signal handler.
 */
DC_API void dc_loop_stop(struct dc_loop *loop);

/* A work item for dc_loop_post(). To pass data, embed it in a struct of your own. */
struct dc_loop_work {
    /* Required. Called once on the thread of the loop. It may free `w`. */
    void (*run)(struct dc_loop_work *w);

    /* Used by the loop to queue the item. Do not access it. */
    struct dc_loop_work *next;
};

/*
 * Queues `w` to run on the thread of the loop. Items run in the order in which they were
 * posted. The loop owns `w` until it calls run(). Can be called from any thread, and cannot
 * fail.
 */
DC_API void dc_loop_post(struct dc_loop *loop, struct dc_loop_work *w);

DC_API_END
