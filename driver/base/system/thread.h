// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/thread.h - how threads hand things to each other.
 *
 *   dc_channel  items go from some threads to others, in order; nothing is copied or allocated
 *   dc_monitor  a lock to wait under, for shared state that is more than a channel
 *   dc_threads  a few threads that run one function, usually a loop around dc_channel_take()
 *
 * All are members of their owner's struct, which stays where it is.
 */
#pragma once
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* --- A lock, and a condition that is waited for under it --- */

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

/* With the lock, in a loop around the condition: a wait may end for no reason. */
void dc_monitor_wait(struct dc_monitor *m);
/* The same until a time of dc_clock_ns(). False: that time has come. */
bool dc_monitor_wait_until(struct dc_monitor *m, uint64_t until_ns);
/* With or without the lock. Waking one is enough where all that wait do so for the same thing. */
void dc_monitor_wake_one(struct dc_monitor *m);
void dc_monitor_wake_all(struct dc_monitor *m);

/* --- A channel: a queue between threads --- */

/* A member of each item; dc_container_of() leads back. An item is in one channel at a time. */
struct dc_link {
    struct dc_link *next;
};

enum dc_channel_state {
    DC_CHANNEL_OPEN,
    DC_CHANNEL_ENDED,     /* nothing more comes; what is there is still taken */
    DC_CHANNEL_CANCELLED, /* nothing more is taken, except by dc_channel_poll() */
};

struct dc_channel {
    struct dc_monitor monitor; /* of all below; no other lock is taken under it */
    struct dc_link *first, *last;
    enum dc_channel_state state;
};

void dc_channel_init(struct dc_channel *c);
/* Items that are left stay their owner's. */
void dc_channel_done(struct dc_channel *c);

/*
 * Give an item away, and wake one thread that waits. True: the channel was empty. An event loop that
 * polls until the channel is empty needs to be woken only then.
 */
bool dc_channel_put(struct dc_channel *c, struct dc_link *item);
/* Wait for the oldest item. NULL: the channel has ended and is empty, or is cancelled. */
struct dc_link *dc_channel_take(struct dc_channel *c);
/* The oldest item, without waiting. NULL: there is none. */
struct dc_link *dc_channel_poll(struct dc_channel *c);

/* Both wake all threads that wait. A cancelled channel stays so. */
void dc_channel_end(struct dc_channel *c);
void dc_channel_cancel(struct dc_channel *c);
enum dc_channel_state dc_channel_get_state(struct dc_channel *c);

/* --- Threads --- */

#define DC_THREADS_MAX 4

/* The owner sets the first three; the rest begins as zero. */
struct dc_threads {
    void (*run)(void *arg, unsigned index); /* index: from 0, another one in each thread */
    /* NULL, or called once, after the last run(): in that thread, or in dc_threads_start(). */
    void (*ended)(void *arg);
    void *arg;

    pthread_t id[DC_THREADS_MAX];
    unsigned n; /* to be joined */
    atomic_uint begun, running;
};

/*
 * Start up to n threads, which inherit the signal mask. Fewer will do: slower, not wrong. Returns 0, or
 * the errno for which there is not even one.
 */
int dc_threads_start(struct dc_threads *t, unsigned n);
/* Wait until they have ended. Also when none was started, and twice. */
void dc_threads_join(struct dc_threads *t);
