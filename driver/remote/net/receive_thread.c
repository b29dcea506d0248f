// SPDX-License-Identifier: Apache-2.0
/* net/receive_thread.c - a receive thread, and the ring buffer between it and the event loop. */
#include "net/receive_thread.h"

#include <stdlib.h>
#include <string.h>

#include "base/system/thread.h"
#include "base/time/clock.h"

/* Waking a thread costs as much as copying 50 KiB, so both sides wait for this much work. */
#define BATCH_BYTES (RECEIVE_RING_BYTES / 2)

enum {
    /* The loop learns of a smaller amount of data after this time. */
    BATCH_MS = 4,
    /* Bounds the wait for a stop if curl had no descriptors for curl_multi_wakeup(). */
    POLL_MS = 1000,
};

enum receive_state {
    RECEIVE_IDLE,
    RECEIVE_RUNNING,
    RECEIVE_STOPPING,
    RECEIVE_ENDED,
    RECEIVE_QUIT
};

struct receive_thread {
    struct dc_wakeup *wakeup;
    struct dc_threads thread;
    struct http_multi *multi; /* NULL while the thread is idle. */

    /* Used only by the thread: data of which the loop has not been told, and since when. */
    size_t unannounced;
    uint64_t unannounced_since_ms;

    /* Protects the fields below, but not the ring's data. At most one thread waits on it. */
    struct dc_monitor monitor;
    enum receive_state state;
    /* Running totals, used modulo the size of the ring as indexes. */
    uint64_t written, consumed;

    char ring[RECEIVE_RING_BYTES];
};

/* --- On the thread --- */

static void announce_data(struct receive_thread *t)
{
    t->unannounced = 0;
    dc_wakeup_signal(t->wakeup);
}

/* Returns the contiguous free space at `t->written`, or 0 if the thread has to stop. */
static size_t await_space(struct receive_thread *t)
{
    dc_monitor_lock(&t->monitor);
    while (t->state == RECEIVE_RUNNING && t->written - t->consumed == sizeof t->ring)
        dc_monitor_wait(&t->monitor);
    const size_t space =
        t->state == RECEIVE_RUNNING ? sizeof t->ring - (t->written - t->consumed) : 0;
    dc_monitor_unlock(&t->monitor);
    return DC_MIN(space, sizeof t->ring - t->written % sizeof t->ring);
}

bool receive_thread_put(struct receive_thread *t, const char *data, size_t len)
{
    for (size_t n; len > 0; data += n, len -= n) {
        n = await_space(t);
        if (n == 0)
            return false;
        n = DC_MIN(n, len);
        memcpy(t->ring + t->written % sizeof t->ring, data, n);
        dc_monitor_lock(&t->monitor);
        t->written += n;
        /* The loop may have taken data that was never announced. */
        t->unannounced = (size_t)DC_MIN((uint64_t)t->unannounced + n, t->written - t->consumed);
        dc_monitor_unlock(&t->monitor);
        if (t->unannounced == n)
            t->unannounced_since_ms = dc_clock_ms();
        if (t->unannounced >= BATCH_BYTES)
            announce_data(t);
    }
    return true;
}

/* Receives what has arrived, or waits for more. Returns false once the transfer has ended. */
static bool receive_data(struct receive_thread *t)
{
    const bool continues =
        http_multi_wait_and_run(t->multi, t->unannounced > 0 ? BATCH_MS : POLL_MS);

    if (t->unannounced > 0 && dc_clock_ms() - t->unannounced_since_ms >= BATCH_MS)
        announce_data(t);
    return continues;
}

static void receive_responses(void *arg, unsigned index)
{
    struct receive_thread *t = arg;

    (void)index;
    dc_monitor_lock(&t->monitor);
    while (t->state != RECEIVE_QUIT) {
        if (t->state == RECEIVE_IDLE || t->state == RECEIVE_ENDED) {
            dc_monitor_wait(&t->monitor);
            continue;
        }
        bool continues = t->state == RECEIVE_RUNNING;
        dc_monitor_unlock(&t->monitor);
        continues = continues && receive_data(t);
        dc_monitor_lock(&t->monitor);
        if (continues)
            continue;
        t->state = RECEIVE_ENDED;
        announce_data(t);
        dc_monitor_wake_one(&t->monitor);
    }
    dc_monitor_unlock(&t->monitor);
}

/* --- On the loop's thread --- */

static void set_state(struct receive_thread *t, enum receive_state state)
{
    dc_monitor_lock(&t->monitor);
    t->state = state;
    dc_monitor_unlock(&t->monitor);
    dc_monitor_wake_one(&t->monitor);
}

struct receive_thread *receive_thread_new(struct dc_wakeup *wakeup)
{
    struct receive_thread *t = calloc(1, sizeof *t);

    if (!t)
        return NULL;
    t->wakeup = wakeup;
    t->thread = (struct dc_threads){.run = receive_responses, .arg = t};
    dc_monitor_init(&t->monitor);
    if (dc_threads_start(&t->thread, 1) == 0)
        return t;
    receive_thread_free(t);
    return NULL;
}

void receive_thread_free(struct receive_thread *t)
{
    set_state(t, RECEIVE_QUIT);
    dc_threads_join(&t->thread);
    dc_monitor_done(&t->monitor);
    free(t);
}

bool receive_thread_is_idle(const struct receive_thread *t)
{
    return !t->multi;
}

void receive_thread_start(struct receive_thread *t, struct http_multi *m)
{
    http_multi_detach(m);
    m->thread = t;
    t->multi = m;
    set_state(t, RECEIVE_RUNNING);
}

void receive_thread_stop(struct receive_thread *t)
{
    dc_monitor_lock(&t->monitor);
    if (t->state == RECEIVE_RUNNING) {
        t->state = RECEIVE_STOPPING;
        dc_monitor_wake_one(&t->monitor);
        (void)curl_multi_wakeup(t->multi->handle);
    }
    while (t->state != RECEIVE_ENDED)
        dc_monitor_wait(&t->monitor);
    t->state = RECEIVE_IDLE;
    t->written = t->consumed = 0;
    dc_monitor_unlock(&t->monitor);
    t->multi->thread = NULL;
    http_multi_attach(t->multi);
    t->multi = NULL;
}

struct received_bytes receive_thread_peek(struct receive_thread *t)
{
    const size_t at = t->consumed % sizeof t->ring;

    dc_monitor_lock(&t->monitor);
    const size_t all = (size_t)(t->written - t->consumed);
    const bool has_ended = t->state == RECEIVE_ENDED;
    dc_monitor_unlock(&t->monitor);
    const size_t len = DC_MIN(all, sizeof t->ring - at);
    return (struct received_bytes){t->ring + at, len, has_ended && len == all};
}

void receive_thread_consume(struct receive_thread *t, size_t len)
{
    dc_monitor_lock(&t->monitor);
    t->consumed += len;
    const bool has_space = sizeof t->ring - (t->written - t->consumed) >= BATCH_BYTES;
    dc_monitor_unlock(&t->monitor);
    if (has_space)
        dc_monitor_wake_one(&t->monitor);
}
