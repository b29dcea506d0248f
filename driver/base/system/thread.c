// SPDX-License-Identifier: Apache-2.0
/* base/system/thread.c - monitors, channels and groups of threads, over POSIX threads. */
#include "base/system/thread.h"

#include <assert.h>
#include <errno.h>
#include <time.h>

#include "base/time/clock.h"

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

void dc_channel_init(struct dc_channel *c)
{
    *c = (struct dc_channel){.state = DC_CHANNEL_OPEN};
    dc_monitor_init(&c->monitor);
}

void dc_channel_done(struct dc_channel *c)
{
    dc_monitor_done(&c->monitor);
}

bool dc_channel_put(struct dc_channel *c, struct dc_link *item)
{
    item->next = NULL;
    dc_monitor_lock(&c->monitor);
    const bool was_empty = !c->first;
    *(was_empty ? &c->first : &c->last->next) = item;
    c->last = item;
    /* Signal under the lock, because the receiver may free the channel. */
    dc_monitor_wake_one(&c->monitor);
    dc_monitor_unlock(&c->monitor);
    return was_empty;
}

static struct dc_link *remove_first(struct dc_channel *c)
{
    struct dc_link *item = c->first;

    if (item)
        c->first = item->next;
    return item;
}

struct dc_link *dc_channel_take(struct dc_channel *c)
{
    dc_monitor_lock(&c->monitor);
    while (!c->first && c->state == DC_CHANNEL_OPEN)
        dc_monitor_wait(&c->monitor);
    struct dc_link *item = c->state == DC_CHANNEL_CANCELLED ? NULL : remove_first(c);
    dc_monitor_unlock(&c->monitor);
    return item;
}

struct dc_link *dc_channel_poll(struct dc_channel *c)
{
    dc_monitor_lock(&c->monitor);
    struct dc_link *item = remove_first(c);
    dc_monitor_unlock(&c->monitor);
    return item;
}

static void set_state(struct dc_channel *c, enum dc_channel_state state)
{
    dc_monitor_lock(&c->monitor);
    if (c->state != DC_CHANNEL_CANCELLED)
        c->state = state;
    dc_monitor_wake_all(&c->monitor);
    dc_monitor_unlock(&c->monitor);
}

void dc_channel_end(struct dc_channel *c)
{
    set_state(c, DC_CHANNEL_ENDED);
}

void dc_channel_cancel(struct dc_channel *c)
{
    set_state(c, DC_CHANNEL_CANCELLED);
}

enum dc_channel_state dc_channel_get_state(struct dc_channel *c)
{
    dc_monitor_lock(&c->monitor);
    const enum dc_channel_state state = c->state;
    dc_monitor_unlock(&c->monitor);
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
    /* Count all threads up front, or one that exits early could appear to be the last. */
    atomic_store(&t->running, n);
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
