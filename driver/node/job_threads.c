// SPDX-License-Identifier: Apache-2.0
/*
 * node/job_threads.c - runs each active job on its own thread. Queued jobs have none.
 *
 * A thread that finishes a job takes the next queued one. If there is none, it exits without
 * touching the agent, which may already be freed.
 */
#include <stdlib.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "location/source_kinds.h"
#include "node/agent.h"

/* CSI calls and logging need little stack, but sanitizers triple the usage. */
#define STACK_BYTES (1u << 20)

struct task {
    struct dc_agent *agent;
    struct dc_job *job;
    struct dc_request *req;
};

static void *task_main(void *arg)
{
    struct task t = *(struct task *)arg;

    free(arg);
    while (t.job) {
        t.job = t.agent->run_job(t.agent, t.job, t.req);
        t.req = t.job ? t.job->req : NULL;
        if (t.job)
            t.job->req = NULL; /* This thread owns the request from here on. */
    }
    return NULL;
}

static int thread_new(struct task *task, struct dc_err *err)
{
    pthread_attr_t attr;
    pthread_t thread;

    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_BYTES);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    int rc = pthread_create(&thread, &attr, task_main, task);
    pthread_attr_destroy(&attr);
    return rc == 0 ? 0 : dc_fail(err, DC_NO_MEMORY, rc, "thread for a fill");
}

static int start_task(struct dc_agent *agent, struct dc_job *job, struct dc_request *req,
                      struct dc_err *err)
{
    struct task *task = malloc(sizeof *task);

    if (!task)
        return dc_fail(err, DC_NO_MEMORY, 0, "fill");
    *task = (struct task){agent, job, req};
    if (thread_new(task, err) == 0)
        return 0;
    free(task);
    return -1;
}

/* Ends a job that was cancelled or failed before it got a thread. */
static void end_unstarted_job(struct dc_agent *agent, struct dc_job *job,
                              const struct dc_err *err)
{
    const struct dc_field fields[] = {
        {"fill", job->record.fill_id}, {"claim", job->record.claim}, {NULL, NULL}};

    if (job->upload)
        dc_upload_forget(agent, job);
    dc_request_free(job->req);
    job->req = NULL;
    if (err->kind == DC_CANCELLED)
        dc_log_fields(DC_LOG_INFO, "node", "fill ends: cancelled while queued", fields);
    else
        dc_log_err(DC_LOG_ERROR, "node", "fill cannot begin", err, fields);
    dc_job_end(agent->table, job, err);
}

void dc_jobs_schedule(struct dc_agent *agent)
{
    struct dc_job *job = NULL;
    enum dc_queue_action turn;

    while ((turn = dc_table_dequeue_job(agent->table, &job)) != DC_QUEUE_ACTION_NONE) {
        struct dc_request *req = job->req;
        struct dc_err err = {0};

        if (turn == DC_QUEUE_ACTION_END) {
            dc_fail(&err, DC_CANCELLED, 0, "the fill was cancelled while queued");
            end_unstarted_job(agent, job, &err);
            continue;
        }
        job->req = NULL;
        if (start_task(agent, job, req, &err) != 0) {
            job->req = req;
            end_unstarted_job(agent, job, &err);
        }
    }
}

/* --- Memory --- */

/* Base memory of a fill: child process, connections, job thread and map of written ranges. */
#define FILL_BYTES (6 * DC_MIB)
/*
 * Extra memory for an archive's directory metadata, and for a file import's buffers and lists.
 */
#define ARCHIVE_BYTES (24 * DC_MIB)
#define FILES_BYTES   (40 * DC_MIB)
/* The default limit of dc_fill_spec.memory_bytes, with the largest xz or zstd window. */
#define ENGINE_MAX_BYTES (200 * DC_MIB)
/* The buffers that the engine requests first. See fill/readers.c. */
#define BUFFER_BYTES        (18 * DC_MIB)
#define UPLOAD_BUFFER_BYTES (6 * DC_MIB)
/* Poll interval, because a cancelled RPC does not wake the monitor. */
#define POLL_NS (200 * DC_NS_PER_MS)

static void estimate_memory(struct dc_agent *agent, struct dc_job *job,
                            const struct dc_request *req)
{
    const bool copies = dc_source_has_trait(&req->source, DC_TRAIT_VOLUME);
    const bool unpacks =
        dc_request_is_archive(req->msg->content_type) || (copies && !req->volume.block);
    const uint64_t usual = job->upload ? UPLOAD_BUFFER_BYTES : BUFFER_BYTES;
    const uint64_t buffers = agent->fill_memory > 0 ? DC_MIN(usual, agent->fill_memory) : usual;
    struct dc_table *t = agent->table;

    dc_monitor_lock(&t->monitor);
    if (req->msg->source->files && !unpacks)
        dc_job_reservation_init(&job->memory, &t->memory, FILL_BYTES + FILES_BYTES, 0);
    else
        dc_job_reservation_init(&job->memory, &t->memory,
                                FILL_BYTES + (unpacks ? ARCHIVE_BYTES : 0), buffers);
    if (req->source.single_request)
        dc_job_reservation_raise_estimate(
            &job->memory, agent->fill_memory > 0 ? agent->fill_memory : ENGINE_MAX_BYTES);
    job->memory.tenant = job->tenant;
    job->memory.is_upload = job->upload;
    dc_monitor_unlock(&t->monitor);
}

static void estimate_push_memory(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    dc_job_reservation_init(&job->memory, &t->memory, DC_PUSH_OVERHEAD_BYTES,
                            DC_PUSH_BUFFER_BYTES);
    job->memory.tenant = job->tenant;
    job->memory.kind = DC_FOR_PUSH;
    dc_monitor_unlock(&t->monitor);
}

void dc_jobs_release_memory(struct dc_agent *agent, struct dc_job_reservation *hold,
                            uint64_t keeps)
{
    dc_monitor_lock(&agent->table->monitor);
    dc_job_reservation_set(hold, DC_MIN(keeps, hold->held));
    dc_monitor_unlock(&agent->table->monitor);
    dc_jobs_schedule(agent);
}

bool dc_jobs_await_memory(struct dc_agent *agent, struct dc_job_reservation *hold,
                          bool (*is_stopped)(void *arg), void *arg)
{
    struct dc_table *t = agent->table;

    dc_monitor_lock(&t->monitor);
    while (!dc_job_reservation_fits(hold) && !is_stopped(arg) && !t->stopping)
        (void)dc_monitor_wait_until(&t->monitor, dc_clock_ns() + POLL_NS);
    const bool fits = dc_job_reservation_fits(hold);
    if (fits)
        dc_job_reservation_set(hold, hold->wanted);
    dc_monitor_unlock(&t->monitor);
    return fits;
}

/* --- Starting --- */

static void start_on_thread(struct dc_agent *agent, struct dc_job *job, struct dc_request *req)
{
    struct dc_err err = {0};

    dc_table_start_without_slot(agent->table, job);
    if (start_task(agent, job, req, &err) == 0)
        return;
    job->req = req;
    end_unstarted_job(agent, job, &err);
}

void dc_job_start(struct dc_agent *agent, struct dc_job *job, struct dc_request *req)
{
    if (job->kind == DC_JOB_FILL) {
        estimate_memory(agent, job, req);
    } else if (job->lane == DC_LANE_PUSHES) {
        estimate_push_memory(agent->table, job);
    } else {
        start_on_thread(agent, job, req);
        return;
    }
    if (!job->upload || !dc_upload_await(agent, job, req))
        dc_table_queue(agent->table, job, req);
    dc_jobs_schedule(agent); /* Also ends this job if it has already been cancelled. */
}

int dc_job_detach(struct dc_agent *agent, struct dc_job *job, struct dc_err *err)
{
    (void)dc_job_ref(agent->table, job);
    if (start_task(agent, job, NULL, err) == 0)
        return 0;
    dc_job_end(agent->table, job, err);
    return -1;
}
