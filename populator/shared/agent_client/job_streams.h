// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/job_streams.h - keeps one WatchFills stream open to each agent or worker
 * pod whose jobs a controller follows. It reports exports as well as fills.
 */
#pragma once
#include <stdbool.h>
#include <sys/queue.h>

#include "decant/err.h"

struct dc_agent_endpoint;
struct dc_agents;
struct dc_job_stream;
struct dc_loop;
struct Decant__V1alpha1__FillsUpdate;

/* Embed this in the state of a job, which must not move in memory while it is subscribed. */
struct dc_job_subscription {
    struct dc_job_stream *stream; /* NULL unless it is subscribed. */
    LIST_ENTRY(dc_job_subscription) link;
    /*
     * Set when the stream's call begins. The owner clears it when the agent mentions the job.
     */
    bool is_unreported;
};

/* Set the fields up to `arg`, and zero the rest. */
struct dc_job_streams {
    struct dc_loop *loop;
    struct dc_agents *agents;
    /* Receives each message. It may unsubscribe any job. */
    void (*updated)(void *arg, const struct dc_job_stream *stream,
                    const struct Decant__V1alpha1__FillsUpdate *update);
    /* Optional. Called for each job that was unsubscribed because its stream has ended. */
    void (*lost)(void *arg, struct dc_job_subscription *job, const struct dc_err *err);
    void *arg;

    LIST_HEAD(, dc_job_stream) list;
};
/* Closes all streams. Every job must have been unsubscribed. */
void dc_job_streams_done(struct dc_job_streams *all);

/* Subscribes a job to the agent's stream. Call it before the request that starts the job. */
void dc_job_stream_join(struct dc_job_streams *all, struct dc_job_subscription *job,
                        const struct dc_agent_endpoint *to);
/* Starts the call of the job's stream, if there is one to start. Call it after a reconcile. */
void dc_job_stream_open(const struct dc_job_subscription *job);
/* Unsubscribes a job, if necessary. The stream stays open for a while, for the next job. */
void dc_job_stream_leave(struct dc_job_subscription *job);
/* Returns the first subscribed job, or NULL. LIST_NEXT(job, link) returns the others. */
struct dc_job_subscription *dc_job_stream_first(const struct dc_job_stream *stream);
