// SPDX-License-Identifier: Apache-2.0
/* runtime/process/loop_call.c - starts work on the event loop's thread, and waits for it. */
#include "runtime/process/loop_call.h"

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

/* Maximum event loop iterations to drain a queued call at shutdown. One is normally enough. */
#define LAST_TURNS 8

static void start_call(struct dc_loop_work *w)
{
    struct dc_loop_call *call = dc_container_of(w, struct dc_loop_call, work);

    dc_monitor_lock(&call->lock);
    const bool is_wanted = !call->is_cancelled;
    call->state = is_wanted ? DC_LOOP_CALL_STARTED : DC_LOOP_CALL_IDLE;
    dc_monitor_unlock(&call->lock);
    if (is_wanted)
        call->start(call);
}

void dc_loop_call_init(struct dc_loop_call *call, struct dc_loop *loop,
                       void (*start)(struct dc_loop_call *call))
{
    *call = (struct dc_loop_call){.loop = loop, .start = start, .work.run = start_call};
    dc_monitor_init(&call->lock);
}

void dc_loop_call_finish(struct dc_loop_call *call)
{
    dc_monitor_lock(&call->lock);
    call->state = DC_LOOP_CALL_IDLE;
    dc_monitor_wake_all(&call->lock);
    dc_monitor_unlock(&call->lock);
}

bool dc_loop_call_run(struct dc_loop_call *call, uint32_t timeout_ms)
{
    const uint64_t until_ns = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;

    dc_monitor_lock(&call->lock);
    if (call->state == DC_LOOP_CALL_IDLE && !call->is_cancelled) {
        call->state = DC_LOOP_CALL_QUEUED;
        dc_loop_post(call->loop, &call->work);
    }
    while (call->state != DC_LOOP_CALL_IDLE && !call->is_cancelled &&
           dc_monitor_wait_until(&call->lock, until_ns))
        continue;
    const bool is_finished = call->state == DC_LOOP_CALL_IDLE && !call->is_cancelled;
    dc_monitor_unlock(&call->lock);
    return is_finished;
}

bool dc_loop_call_is_pending(struct dc_loop_call *call)
{
    dc_monitor_lock(&call->lock);
    const bool is_pending = call->state != DC_LOOP_CALL_IDLE;
    dc_monitor_unlock(&call->lock);
    return is_pending;
}

void dc_loop_call_cancel(struct dc_loop_call *call)
{
    dc_monitor_lock(&call->lock);
    call->is_cancelled = true;
    dc_monitor_wake_all(&call->lock);
    dc_monitor_unlock(&call->lock);
}

bool dc_loop_call_done(struct dc_loop_call *call)
{
    struct dc_err ignored = {0};

    for (int i = 0; call->state == DC_LOOP_CALL_QUEUED && i < LAST_TURNS; i++)
        if (dc_loop_step(call->loop, 0, &ignored) != 0)
            dc_err_clear(&ignored);
    if (call->state == DC_LOOP_CALL_QUEUED)
        return false;
    dc_monitor_done(&call->lock);
    return true;
}
