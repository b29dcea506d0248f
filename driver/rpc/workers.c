// SPDX-License-Identifier: Apache-2.0
/* rpc/workers.c - a bounded thread pool that grows on demand, with a bounded queue. */
#include <stdlib.h>

#include "decant/cleanup.h"
#include "rpc/rpc_priv.h"

#define THREADS_MAX 256

struct dc_rpc_workers {
    /* Protects all fields. No other lock is taken while it is held. */
    struct dc_monitor monitor;
    struct dc_rpc_job *first, **last;
    unsigned n_queued, queue_max;
    unsigned n_running, n_threads, threads_max;
    unsigned n_idle, n_woken; /* Waiting threads, and how many of them have been signalled. */
    bool stopping;
    pthread_t threads[THREADS_MAX];
};

int dc_rpc_workers_new(unsigned threads, unsigned queue, struct dc_rpc_workers **ret,
                       struct dc_err *err)
{
    if (threads < 1 || threads > THREADS_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0, "%u workers: expected 1 to %d", threads,
                       THREADS_MAX);

    dc_autofree struct dc_rpc_workers *w = calloc(1, sizeof *w);
    if (!w)
        return dc_fail(err, DC_NO_MEMORY, 0, "workers");
    w->threads_max = threads;
    w->queue_max = queue;
    w->last = &w->first;
    dc_monitor_init(&w->monitor);
    *ret = dc_steal(w);
    return 0;
}

static void wait_for_work(struct dc_rpc_workers *w)
{
    w->n_idle++;
    dc_monitor_wait(&w->monitor);
    w->n_idle--;
    w->n_woken -= w->n_woken > 0; /* The wake-up may be spurious. */
}

static void *worker_main(void *arg)
{
    struct dc_rpc_workers *w = arg;

    dc_monitor_lock(&w->monitor);
    for (;;) {
        while (!w->first && !w->stopping)
            wait_for_work(w);

        struct dc_rpc_job *job = w->first;
        if (!job)
            break;
        w->first = job->next;
        if (!w->first)
            w->last = &w->first;
        w->n_queued--;
        w->n_running++;
        dc_monitor_unlock(&w->monitor);
        job->run(job);
        dc_rpc_wipe_stack();
        dc_monitor_lock(&w->monitor);
        w->n_running--;
    }
    dc_monitor_unlock(&w->monitor);
    return NULL;
}

/*
 * Returns true if the pool can accept another job. Starts a thread if one is needed and
 * allowed.
 */
static bool ensure_capacity(struct dc_rpc_workers *w)
{
    unsigned have = w->n_queued + w->n_running;

    if (w->stopping)
        return false;
    if (have >= w->n_threads && w->n_threads < w->threads_max &&
        pthread_create(&w->threads[w->n_threads], NULL, worker_main, w) == 0)
        w->n_threads++;
    return w->n_threads > 0 && have < w->n_threads + w->queue_max;
}

/*
 * Returns true if another thread must be woken, and counts it. Waking costs as much as a small
 * call, so threads that are already waking are used first.
 */
static bool claim_wakeup(struct dc_rpc_workers *w)
{
    bool wakes = w->n_queued > w->n_woken && w->n_idle > w->n_woken;

    w->n_woken += wakes;
    return wakes;
}

bool dc_rpc_workers_submit(struct dc_rpc_workers *w, struct dc_rpc_job *job)
{
    bool wakes = false;

    dc_monitor_lock(&w->monitor);
    bool room = ensure_capacity(w);
    if (room) {
        job->next = NULL;
        *w->last = job;
        w->last = &job->next;
        w->n_queued++;
        wakes = claim_wakeup(w);
    }
    dc_monitor_unlock(&w->monitor);
    if (wakes) /* Signal after unlocking, or the woken thread would block on the lock. */
        dc_monitor_wake_one(&w->monitor);
    return room;
}

void dc_rpc_workers_stop(struct dc_rpc_workers *w)
{
    dc_monitor_lock(&w->monitor);
    w->stopping = true;
    dc_monitor_wake_all(&w->monitor);
    dc_monitor_unlock(&w->monitor);
    for (; w->n_threads > 0; w->n_threads--)
        pthread_join(w->threads[w->n_threads - 1], NULL);
}

void dc_rpc_workers_free(struct dc_rpc_workers *w)
{
    if (!w)
        return;
    dc_rpc_workers_stop(w);
    dc_monitor_done(&w->monitor);
    free(w);
}
