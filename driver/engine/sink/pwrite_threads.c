// SPDX-License-Identifier: Apache-2.0
/*
 * sink/pwrite_threads.c - a target behind a few threads and pwrite(2), where io_uring is forbidden.
 *
 *   submit: ready -> queue    a thread: queue -> kernel -> home    reap: home -> free
 *
 * Only the two lists and the slots on them cross threads, under one lock. The eventfd is written
 * when the list of those that are home stops being empty; reap drains it before it takes the list.
 */
#include <errno.h>
#include <pthread.h>
#include <sys/eventfd.h>

#include "decant/cleanup.h"
#include "sink/write_buffers.h"

enum {
    THREADS = 4
}; /* requests of 1 MiB, four at once: what a ring reaches, and a disk needs */

struct sink_threads {
    struct window w; /* the owner's; the threads read what is set when they start */
    pthread_t thread[THREADS];
    unsigned n_threads;

    pthread_mutex_t lock; /* all below */
    pthread_cond_t more;
    struct slot *queue, **queue_end;
    struct slot *home;
    bool stop;
};

static struct sink_threads *threads_of(struct dc_sink *k)
{
    return (struct sink_threads *)(void *)k;
}

/* --- In the threads --- */

/* The next request; NULL: no more, ever. */
static struct slot *queue_take(struct sink_threads *t)
{
    pthread_mutex_lock(&t->lock);
    while (!t->queue && !t->stop)
        pthread_cond_wait(&t->more, &t->lock);
    struct slot *s = t->queue;
    if (s) {
        t->queue = s->next;
        if (!t->queue)
            t->queue_end = &t->queue;
    }
    pthread_mutex_unlock(&t->lock);
    return s;
}

static void slot_went_home(struct sink_threads *t, struct slot *s)
{
    const uint64_t one = 1;

    pthread_mutex_lock(&t->lock);
    s->next = t->home;
    t->home = s;
    if (!s->next) {
        ssize_t n = write(t->w.k.fd, &one, sizeof one);

        (void)n; /* fails only when the counter is full, and then the owner is awake anyway */
    }
    pthread_mutex_unlock(&t->lock);
}

static void *threads_run(void *arg)
{
    struct sink_threads *t = arg;
    struct slot *s;

    while ((s = queue_take(t))) {
        s->res = slot_run(s, t->w.target, t->w.slot_bytes);
        slot_went_home(t, s);
    }
    return NULL;
}

/* --- In the owner's thread --- */

static int threads_submit(struct dc_sink *k, struct dc_err *err)
{
    struct sink_threads *t = threads_of(k);

    (void)err;
    if (t->w.failed || !t->w.ready)
        return 0;
    struct slot **end = t->w.ready_end;
    struct slot *ready = window_take_ready(&t->w);

    pthread_mutex_lock(&t->lock);
    *t->queue_end = ready;
    t->queue_end = end;
    pthread_cond_broadcast(&t->more);
    pthread_mutex_unlock(&t->lock);
    return 0;
}

static int threads_reap(struct dc_sink *k, struct dc_err *err)
{
    struct sink_threads *t = threads_of(k);
    bool failed_before = t->w.failed;
    uint64_t count;
    ssize_t n = read(k->fd, &count, sizeof count);

    (void)n; /* EAGAIN: nothing new; the list decides */
    pthread_mutex_lock(&t->lock);
    struct slot *s = t->home;
    t->home = NULL;
    pthread_mutex_unlock(&t->lock);
    for (struct slot *next; s; s = next) {
        next = s->next;
        window_completed(&t->w, s, s->res, err);
    }
    return window_reaped(&t->w, failed_before, err);
}

/* What no thread has begun is dropped; what one has begun is waited for. */
static void threads_close(struct dc_sink *k)
{
    struct sink_threads *t = threads_of(k);

    pthread_mutex_lock(&t->lock);
    t->queue = NULL;
    t->queue_end = &t->queue;
    t->stop = true;
    pthread_cond_broadcast(&t->more);
    pthread_mutex_unlock(&t->lock);
    for (unsigned i = 0; i < t->n_threads; i++)
        pthread_join(t->thread[i], NULL);
    pthread_cond_destroy(&t->more);
    pthread_mutex_destroy(&t->lock);
    dc_close_at(&k->fd);
    window_done(&t->w);
    free(t);
}

static const struct dc_sink_ops threads_ops = {
    .name = "threads",
    .lend = window_lend,
    .put = window_put,
    .give_back = window_give_back,
    .hold = window_hold,
    .release = window_release,
    .submit = threads_submit,
    .reap = threads_reap,
    .flush_ahead = window_flush_ahead,
    .sync = window_sync,
    .close = threads_close,
};

static void threads_close_at(struct sink_threads **t)
{
    if (*t)
        threads_close(&(*t)->w.k);
}

/* Fewer than wanted will do: slower, not wrong. */
static int threads_start(struct sink_threads *t, struct dc_err *err)
{
    for (; t->n_threads < THREADS && t->n_threads < t->w.n_slots; t->n_threads++) {
        int rc = pthread_create(&t->thread[t->n_threads], NULL, threads_run, t);

        if (rc != 0 && t->n_threads == 0)
            return dc_fail(err, DC_EXHAUSTED, rc, "start a thread that writes");
        if (rc != 0)
            break;
    }
    return 0;
}

int dc_sink_threads_open(const struct dc_target *target, const struct dc_sink_ways *ways,
                         struct dc_sink **ret, struct dc_err *err)
{
    DC_AUTO(threads_close_at) struct sink_threads *t = calloc(1, sizeof *t);

    if (!t)
        return dc_fail(err, DC_NO_MEMORY, 0, "sink");
    t->w.k.fd = -1;
    pthread_mutex_init(&t->lock, NULL);
    pthread_cond_init(&t->more, NULL);
    t->queue_end = &t->queue;
    if (window_init(&t->w, &threads_ops, target, ways, err) != 0)
        return -1;
    t->w.k.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (t->w.k.fd < 0)
        return dc_fail(err, DC_EXHAUSTED, errno, "eventfd of the write threads");
    if (threads_start(t, err) != 0)
        return -1;
    *ret = &dc_steal(t)->w.k;
    return 0;
}
