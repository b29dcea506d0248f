// SPDX-License-Identifier: Apache-2.0
/* base/thread.c - monitors, queues and groups of threads, over POSIX threads. */
#include "base/thread.h"

#include <assert.h>
#include <errno.h>
#include <time.h>

#include "base/clock.h"

void dc_monitor_init(struct dc_monitor *m)
{
    pthread_condattr_t monotonic;

    /* None of these can fail on Linux. */
    (void)pthread_mutex_init(&m->mutex, NULL);
    (void)pthread_condattr_init(&monotonic);
    (void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&m->changed, &monotonic);
    (void)pthread_condattr_destroy(&monotonic);
}

void dc_monitor_done(struct dc_monitor *m)
{
    (void)pthread_cond_destroy(&m->changed);
    (void)pthread_mutex_destroy(&m->mutex);
}

void dc_monitor_wait(struct dc_monitor *m)
{
    (void)pthread_cond_wait(&m->changed, &m->mutex);
}

bool dc_monitor_wait_until(struct dc_monitor *m, uint64_t until_ns)
{
    const struct timespec until = {.tv_sec = (time_t)(until_ns / DC_NS_PER_S),
                                   .tv_nsec = (long)(until_ns % DC_NS_PER_S)};

    return pthread_cond_timedwait(&m->changed, &m->mutex, &until) != ETIMEDOUT;
}

void dc_monitor_wake_one(struct dc_monitor *m)
{
    (void)pthread_cond_signal(&m->changed);
}

void dc_monitor_wake_all(struct dc_monitor *m)
{
    (void)pthread_cond_broadcast(&m->changed);
}

void dc_queue_init(struct dc_queue *q)
{
    *q = (struct dc_queue){.state = DC_QUEUE_OPEN};
    dc_monitor_init(&q->monitor);
}

void dc_queue_done(struct dc_queue *q)
{
    dc_monitor_done(&q->monitor);
}

bool dc_queue_put(struct dc_queue *q, struct dc_link *item)
{
    item->next = NULL;
    dc_monitor_lock(&q->monitor);
    const bool was_empty = !q->first;
    *(was_empty ? &q->first : &q->last->next) = item;
    q->last = item;
    dc_monitor_wake_one(&q->monitor); /* under the lock: the taker may free the queue */
    dc_monitor_unlock(&q->monitor);
    return was_empty;
}

static struct dc_link *remove_first(struct dc_queue *q)
{
    struct dc_link *item = q->first;

    if (item)
        q->first = item->next;
    return item;
}

struct dc_link *dc_queue_take(struct dc_queue *q)
{
    dc_monitor_lock(&q->monitor);
    while (!q->first && q->state == DC_QUEUE_OPEN)
        dc_monitor_wait(&q->monitor);
    struct dc_link *item = q->state == DC_QUEUE_CANCELLED ? NULL : remove_first(q);
    dc_monitor_unlock(&q->monitor);
    return item;
}

struct dc_link *dc_queue_poll(struct dc_queue *q)
{
    dc_monitor_lock(&q->monitor);
    struct dc_link *item = remove_first(q);
    dc_monitor_unlock(&q->monitor);
    return item;
}

static void set_state(struct dc_queue *q, enum dc_queue_state state)
{
    dc_monitor_lock(&q->monitor);
    if (q->state != DC_QUEUE_CANCELLED)
        q->state = state;
    dc_monitor_wake_all(&q->monitor);
    dc_monitor_unlock(&q->monitor);
}

void dc_queue_end(struct dc_queue *q)
{
    set_state(q, DC_QUEUE_ENDED);
}

void dc_queue_cancel(struct dc_queue *q)
{
    set_state(q, DC_QUEUE_CANCELLED);
}

enum dc_queue_state dc_queue_get_state(struct dc_queue *q)
{
    dc_monitor_lock(&q->monitor);
    const enum dc_queue_state state = q->state;
    dc_monitor_unlock(&q->monitor);
    return state;
}

static void count_ended(struct dc_threads *t, unsigned n)
{
    if (atomic_fetch_sub(&t->running, n) == n && t->ended)
        t->ended(t->arg);
}

static void *run_thread(void *arg)
{
    struct dc_threads *t = arg;

    t->run(t->arg, atomic_fetch_add(&t->begun, 1));
    count_ended(t, 1);
    return NULL;
}

int dc_threads_start(struct dc_threads *t, unsigned n)
{
    int rc = 0;

    assert(t->n == 0 && n > 0 && n <= DC_THREADS_MAX);
    atomic_store(&t->begun, 0);
    atomic_store(&t->running,
                 n); /* all count from the start, or the first could end as the last */
    while (t->n < n && rc == 0) {
        rc = pthread_create(&t->id[t->n], NULL, run_thread, t);
        t->n += rc == 0;
    }
    if (t->n == 0)
        return rc;
    if (t->n < n)
        count_ended(t, n - t->n);
    return 0;
}

void dc_threads_join(struct dc_threads *t)
{
    for (; t->n > 0; t->n--)
        (void)pthread_join(t->id[t->n - 1], NULL);
}
