// SPDX-License-Identifier: Apache-2.0
/* net/receive_thread.c - a receive thread, and the segments between it and the event loop. */
#include "net/receive_thread.h"

#include <stdlib.h>
#include <string.h>

#include "base/system/thread.h"
#include "base/time/clock.h"

enum { SEGMENTS = 8 };
#define SEGMENT_BYTES (RECEIVE_THREAD_BYTES / SEGMENTS)

enum {
    /*
     * Waking the loop costs as much as copying 50 KiB, so it is told of new data only after
     * this many segments, or this long after the last time.
     */
    BATCH_SEGMENTS = SEGMENTS / 2,
    BATCH_MS = 5,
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

/* Memory for the bytes of the body from offset `from` up to `to`. */
struct segment {
    char *data;
    uint64_t from, to;
};

/* Segment numbers are running totals, used modulo SEGMENTS as indexes. */
struct receive_thread {
    struct dc_wakeup *wakeup;
    struct dc_threads thread;
    struct http_multi *multi; /* NULL while the thread is idle. */

    /* Used only by the loop. */
    uint64_t oldest_segment, consumed_bytes, supplied_bytes;

    /* Used only by the thread while it runs. */
    uint64_t filling_segment;
    uint64_t announced_segment, announced_bytes, announced_ms;

    /* Protects the fields below, but not the segments' data. At most one thread waits on it. */
    struct dc_monitor monitor;
    enum receive_state state;
    uint64_t supplied_segments, written_bytes;
    struct segment segments[SEGMENTS];

    char own_memory[SEGMENTS][SEGMENT_BYTES];
};

/* --- On the thread --- */

static void announce_data(struct receive_thread *t)
{
    t->announced_segment = t->filling_segment;
    t->announced_bytes = t->written_bytes;
    t->announced_ms = dc_clock_ms();
    dc_wakeup_signal(t->wakeup);
}

/* Returns the segment to fill, whose data is NULL if the thread has to stop. */
static struct segment await_segment(struct receive_thread *t)
{
    struct segment segment = {0};

    dc_monitor_lock(&t->monitor);
    while (t->state == RECEIVE_RUNNING && t->filling_segment == t->supplied_segments) {
        if (t->announced_bytes < t->written_bytes)
            announce_data(t);
        dc_monitor_wait(&t->monitor);
    }
    if (t->state == RECEIVE_RUNNING)
        segment = t->segments[t->filling_segment % SEGMENTS];
    dc_monitor_unlock(&t->monitor);
    return segment;
}

bool receive_thread_put(struct receive_thread *t, const char *data, size_t len)
{
    for (size_t n; len > 0; data += n, len -= n) {
        const struct segment segment = await_segment(t);

        if (!segment.data)
            return false;
        n = (size_t)DC_MIN(segment.to - t->written_bytes, (uint64_t)len);
        memcpy(segment.data + (t->written_bytes - segment.from), data, n);
        dc_monitor_lock(&t->monitor);
        t->written_bytes += n;
        dc_monitor_unlock(&t->monitor);
        t->filling_segment += t->written_bytes == segment.to;
        if (t->filling_segment - t->announced_segment >= BATCH_SEGMENTS)
            announce_data(t);
    }
    return true;
}

/* Receives what has arrived, or waits for more. Returns false once the transfer has ended. */
static bool receive_data(struct receive_thread *t)
{
    const bool continues = http_multi_wait_and_run(
        t->multi, t->announced_bytes < t->written_bytes ? BATCH_MS : POLL_MS);

    if (t->announced_bytes < t->written_bytes && dc_clock_ms() - t->announced_ms >= BATCH_MS)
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

void receive_thread_start(struct receive_thread *t, struct http_multi *m,
                          const struct dc_http_events *ev)
{
    http_multi_detach(m);
    m->thread = t;
    t->multi = m;
    receive_thread_supply(t, ev);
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
    t->oldest_segment = t->announced_segment = t->filling_segment = t->supplied_segments;
    t->consumed_bytes = t->announced_bytes = t->written_bytes = t->supplied_bytes;
    dc_monitor_unlock(&t->monitor);
    t->multi->thread = NULL;
    http_multi_attach(t->multi);
    t->multi = NULL;
}

size_t receive_thread_count_bytes(struct receive_thread *t, bool *ret_ended)
{
    dc_monitor_lock(&t->monitor);
    const size_t bytes = (size_t)(t->written_bytes - t->consumed_bytes);
    *ret_ended = t->state == RECEIVE_ENDED;
    dc_monitor_unlock(&t->monitor);
    return bytes;
}

const char *receive_thread_peek(const struct receive_thread *t, size_t *len)
{
    const struct segment *oldest = &t->segments[t->oldest_segment % SEGMENTS];

    *len = (size_t)DC_MIN(oldest->to - t->consumed_bytes, (uint64_t)*len);
    return oldest->data + (t->consumed_bytes - oldest->from);
}

void receive_thread_consume(struct receive_thread *t, size_t len)
{
    t->consumed_bytes += len;
    t->oldest_segment += t->consumed_bytes == t->segments[t->oldest_segment % SEGMENTS].to;
}

void receive_thread_supply(struct receive_thread *t, const struct dc_http_events *ev)
{
    uint64_t number = t->supplied_segments;

    if (number == t->oldest_segment + SEGMENTS)
        return;
    /* The thread ignores these segments until their number is published. */
    for (; number < t->oldest_segment + SEGMENTS; number++) {
        size_t len = SEGMENT_BYTES;
        char *data =
            ev->place
                ? ev->place(ev->arg, (size_t)(t->supplied_bytes - t->consumed_bytes), &len)
                : NULL;

        if (!data) {
            data = t->own_memory[number % SEGMENTS];
            len = SEGMENT_BYTES;
        }
        t->segments[number % SEGMENTS] =
            (struct segment){data, t->supplied_bytes, t->supplied_bytes + len};
        t->supplied_bytes += len;
    }
    dc_monitor_lock(&t->monitor);
    t->supplied_segments = number;
    dc_monitor_unlock(&t->monitor);
    dc_monitor_wake_one(&t->monitor);
}
