// SPDX-License-Identifier: Apache-2.0
/*
 * base/thread.h - how threads hand things to each other.
 *
 *   dc_queue    items go from some threads to others, in order; nothing is copied or allocated
 *   dc_monitor  a lock to wait under, for shared state that is more than a queue
 *   dc_threads  a few threads that run one function, usually a loop around dc_queue_take()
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

/* --- A queue between threads --- */

/* A member of each item; dc_container_of() leads back. An item is in one queue at a time. */
struct dc_link {
    struct dc_link *next;
};

enum dc_queue_state {
    DC_QUEUE_OPEN,
    DC_QUEUE_ENDED,     /* nothing more comes; what is there is still taken */
    DC_QUEUE_CANCELLED, /* nothing more is taken, except by dc_queue_poll() */
};

struct dc_queue {
    struct dc_monitor monitor; /* of all below; no other lock is taken under it */
    struct dc_link *first, *last;
    enum dc_queue_state state;
};

void dc_queue_init(struct dc_queue *q);
/* Items that are left stay their owner's. */
void dc_queue_done(struct dc_queue *q);

/*
 * Give an item away, and wake one thread that waits. True: the queue was empty. An event loop that
 * polls until the queue is empty needs to be woken only then.
 */
bool dc_queue_put(struct dc_queue *q, struct dc_link *item);
/* Wait for the oldest item. NULL: the queue has ended and is empty, or is cancelled. */
struct dc_link *dc_queue_take(struct dc_queue *q);
/* The oldest item, without waiting. NULL: there is none. */
struct dc_link *dc_queue_poll(struct dc_queue *q);

/* Both wake all threads that wait. A cancelled queue stays so. */
void dc_queue_end(struct dc_queue *q);
void dc_queue_cancel(struct dc_queue *q);
enum dc_queue_state dc_queue_get_state(struct dc_queue *q);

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
