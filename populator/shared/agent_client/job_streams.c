// SPDX-License-Identifier: Apache-2.0
/* shared/agent_client/job_streams.c - the controller's end of WatchFills. */
#include "shared/agent_client/job_streams.h"

#include <stdlib.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "shared/agent_client/agent_calls.h"

/* How long a stream without subscribers stays open. */
#define IDLE_MS 30000u

struct dc_job_stream {
    struct dc_job_streams *all;
    LIST_ENTRY(dc_job_stream) link;
    struct dc_agent_endpoint endpoint;
    struct dc_agent_call *call; /* The running call, or NULL. */
    struct dc_loop_timer idle;
    LIST_HEAD(, dc_job_subscription) jobs;
};

static void stream_free(struct dc_job_stream *s)
{
    LIST_REMOVE(s, link);
    if (s->call)
        (void)dc_agent_cancel(s->call);
    dc_loop_timer_disarm(s->all->loop, &s->idle);
    free(s);
}

static void close_idle_stream(struct dc_loop_timer *t)
{
    stream_free(dc_container_of(t, struct dc_job_stream, idle));
}

void dc_job_streams_done(struct dc_job_streams *all)
{
    for (struct dc_job_stream *s = LIST_FIRST(&all->list), *next; s; s = next) {
        next = LIST_NEXT(s, link);
        stream_free(s);
    }
}

/* --- Subscriptions --- */

void dc_job_stream_leave(struct dc_job_subscription *job)
{
    struct dc_job_stream *s = job->stream;

    if (!s)
        return;
    LIST_REMOVE(job, link);
    job->stream = NULL;
    if (LIST_EMPTY(&s->jobs))
        dc_loop_timer_arm(s->all->loop, &s->idle, IDLE_MS);
}

void dc_job_stream_join(struct dc_job_streams *all, struct dc_job_subscription *job,
                        const struct dc_agent_endpoint *to)
{
    struct dc_job_stream *s = LIST_FIRST(&all->list);

    while (s && !dc_is_same_endpoint(&s->endpoint, to))
        s = LIST_NEXT(s, link);
    if (s && job->stream == s)
        return;
    if (!s) {
        s = dc_xmalloc(sizeof *s);
        *s =
            (struct dc_job_stream){.all = all, .endpoint = *to, .idle.fire = close_idle_stream};
        LIST_INSERT_HEAD(&all->list, s, link);
    }
    dc_job_stream_leave(job);
    dc_loop_timer_disarm(all->loop, &s->idle);
    *job = (struct dc_job_subscription){.stream = s};
    LIST_INSERT_HEAD(&s->jobs, job, link);
}

struct dc_job_subscription *dc_job_stream_first(const struct dc_job_stream *stream)
{
    return LIST_FIRST(&stream->jobs);
}

/* --- The gRPC call --- */

static void deliver_update(void *arg, const ProtobufCMessage *msg)
{
    const struct dc_job_stream *s = arg;

    s->all->updated(s->all->arg, s, (const Decant__V1alpha1__FillsUpdate *)msg);
}

static void end_stream(void *arg, const struct dc_err *err)
{
    struct dc_job_stream *s = arg;
    struct dc_job_subscription *job;

    s->call = NULL;
    while ((job = LIST_FIRST(&s->jobs))) {
        dc_job_stream_leave(job);
        if (s->all->lost)
            s->all->lost(s->all->arg, job, err);
    }
    stream_free(s);
}

void dc_job_stream_open(const struct dc_job_subscription *job)
{
    const Decant__V1alpha1__WatchFillsRequest request =
        DECANT__V1ALPHA1__WATCH_FILLS_REQUEST__INIT;
    struct dc_job_stream *s = job->stream;
    const struct dc_agent_events events = {
        .message = deliver_update, .done = end_stream, .arg = s, .stream = true};

    if (!s || s->call)
        return;
    struct dc_err err = {0};

    for (struct dc_job_subscription *j = LIST_FIRST(&s->jobs); j; j = LIST_NEXT(j, link))
        j->is_unreported = true;
    if (dc_agents_call(s->all->agents, &s->endpoint, "WatchFills", &request.base, 0, &events,
                       &s->call, &err) == 0)
        return;
    err.kind = DC_UNAVAILABLE; /* Treat every error as temporary. */
    end_stream(s, &err);
}
