// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/thread.h - threading primitives.
 *
 *   dc_channel  a FIFO queue between threads, which neither copies nor allocates
 *   dc_monitor  a mutex and a condition variable, for other shared state
 *   dc_threads  a few threads running one function, usually a dc_channel_take() loop
 *
 * Embed these in their owner's struct, which must not move in memory.
 */
#pragma once
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* --- A mutex with a condition variable --- */

struct dc_monitor {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
};

void dc_monitor_init(struct dc_monitor *m);
void dc_monitor_done(struct dc_monitor *m);

static inline void dc_monitor_lock(struct dc_monitor *m)
{
    (void)pthread_mutex_lock(&m->mutex);
}

static inline void dc_monitor_unlock(struct dc_monitor *m)
{
    (void)pthread_mutex_unlock(&m->mutex);
}

/*
 * Call with the lock held, in a loop that checks the condition, since wakeups can be spurious.
 */
void dc_monitor_wait(struct dc_monitor *m);
/* Like dc_monitor_wait(), with a deadline in dc_clock_ns() time. Returns false on timeout. */
bool dc_monitor_wait_until(struct dc_monitor *m, uint64_t until_ns);
/* The lock need not be held. Waking one thread is enough if all wait for the same condition. */
void dc_monitor_wake_one(struct dc_monitor *m);
void dc_monitor_wake_all(struct dc_monitor *m);

/* --- A channel: a queue between threads --- */

/*
 * Embed this in each item, and use dc_container_of() to get the item back. An item can be in
 * only one channel at a time.
 */
struct dc_link {
    struct dc_link *next;
};

enum dc_channel_state {
    DC_CHANNEL_OPEN,
    DC_CHANNEL_ENDED,     /* No more items will be added. Queued items can still be taken. */
    DC_CHANNEL_CANCELLED, /* Only dc_channel_poll() still returns items. */
};

struct dc_channel {
    /* Protects the fields below. No other lock is taken while it is held. */
    struct dc_monitor monitor;
    struct dc_link *first, *last;
    enum dc_channel_state state;
};

void dc_channel_init(struct dc_channel *c);
/* Destroys the channel without freeing any queued items. */
void dc_channel_done(struct dc_channel *c);

/*
 * Queues an item, passing ownership, and wakes one waiting thread. Returns true if the channel
 * was empty. An event loop that drains the channel only needs a wakeup in that case.
 */
bool dc_channel_put(struct dc_channel *c, struct dc_link *item);
/*
 * Waits for and removes the oldest item. Returns NULL if the channel is cancelled, or has ended
 * and is empty.
 */
struct dc_link *dc_channel_take(struct dc_channel *c);
/* Removes the oldest item without waiting. Returns NULL if the channel is empty. */
struct dc_link *dc_channel_poll(struct dc_channel *c);

/* Both wake all waiting threads. Cancellation is permanent. */
void dc_channel_end(struct dc_channel *c);
void dc_channel_cancel(struct dc_channel *c);
enum dc_channel_state dc_channel_get_state(struct dc_channel *c);

/* --- Threads --- */

#define DC_THREADS_MAX 32

/* A group of threads. The caller sets `run`, `ended` and `arg`, and zeroes the rest. */
struct dc_threads {
    /* Each thread gets its own index, counting from 0. */
    void (*run)(void *arg, unsigned index);
    /*
     * Optional. Called once after the last run() returns, from that thread or from
     * dc_threads_start().
     */
    void (*ended)(void *arg);
    void *arg;

    pthread_t id[DC_THREADS_MAX];
    unsigned n; /* Number of threads to join. */
    atomic_uint begun, running;
};

/*
 * Starts up to n threads, which inherit the signal mask. Returns 0 if at least one started,
 * since fewer threads are merely slower. Otherwise returns an errno value.
 */
int dc_threads_start(struct dc_threads *t, unsigned n);
/* Waits for the threads to exit. Safe to call twice, or if none was started. */
void dc_threads_join(struct dc_threads *t);
