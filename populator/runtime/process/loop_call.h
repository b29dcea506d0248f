// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/loop_call.h - lets a server's thread start work on the event loop's thread,
 * and wait for it with a timeout.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "net/loop.h"

struct dc_loop_call {
    struct dc_loop *loop;
    void (*start)(struct dc_loop_call *call);
    struct dc_loop_work work;
    struct dc_monitor lock;
    /* Protected by `lock`. A call is pending unless it is idle. */
    enum { DC_LOOP_CALL_IDLE, DC_LOOP_CALL_QUEUED, DC_LOOP_CALL_STARTED } state;
    bool is_cancelled;
};

/*
 * `start` runs on the loop's thread, which then calls dc_loop_call_finish(), at once or later.
 */
void dc_loop_call_init(struct dc_loop_call *call, struct dc_loop *loop,
                       void (*start)(struct dc_loop_call *call));
void dc_loop_call_finish(struct dc_loop_call *call);

/*
 * Start the call unless it is pending, and wait until it has finished. Returns false if it is
 * cancelled, or on timeout, when it stays pending. For one thread at a time.
 */
bool dc_loop_call_run(struct dc_loop_call *call, uint32_t timeout_ms);
bool dc_loop_call_is_pending(struct dc_loop_call *call);

/* Make dc_loop_call_run() fail from now on, and never call `start` again. */
void dc_loop_call_cancel(struct dc_loop_call *call);
/*
 * Call on the loop's thread, after the loop has ended and the call was cancelled. Returns false
 * if the loop still references `call`, which must not be freed then.
 */
bool dc_loop_call_done(struct dc_loop_call *call);
