// SPDX-License-Identifier: Apache-2.0
/* format/image_unpack_threads.c - see image_unpack_threads.h. */
#include "format/image_unpack_threads.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/block_decoder.h"
#include "net/wakeup.h"

enum { THREADS_MAX = 4 };

struct worker {
    struct image_pool *pool;
    struct dc_block_decoder *decoder; /* the thread's alone while it runs */
    pthread_t thread;
};

struct queue {
    struct image_task *first, *last;
};

struct image_pool {
    struct image_pool_spec spec;
    struct worker workers[THREADS_MAX];
    unsigned running; /* workers to be joined */
    struct image_task *tasks, *idle;
    unsigned busy;        /* tasks that are put and not released; the owner's */
    pthread_mutex_t lock; /* all below; never held while something is unpacked */
    pthread_cond_t more;
    struct queue todo, done;
    bool stop;
};

unsigned image_pool_threads(unsigned asked)
{
    long n = asked > 0 ? (long)asked : sysconf(_SC_NPROCESSORS_ONLN);

    return n < 1 ? 1 : n > THREADS_MAX ? THREADS_MAX : (unsigned)n;
}

static void queue_push(struct queue *q, struct image_task *t)
{
    t->next = NULL;
    *(q->last ? &q->last->next : &q->first) = t;
    q->last = t;
}

static struct image_task *queue_pop(struct queue *q)
{
    struct image_task *t = q->first;

    if (!t)
        return NULL;
    q->first = t->next;
    if (!q->first)
        q->last = NULL;
    return t;
}

int image_decoder_new(const struct dc_image_head *h, struct dc_block_decoder **ret,
                      struct dc_err *err)
{
    return dc_block_decoder_new(h->packing, ret, err);
}

int image_unpack(struct dc_block_decoder *d, const struct dc_image_head *h,
                 const struct dc_image_run *run, const void *in, void *out, struct dc_err *err)
{
    /* The last one may hold no more than the volume has of it. */
    if (dc_block_decoder_run_some(d, in, (size_t)run->bytes, out,
                                  dc_image_guest_bytes(h, run->guest), h->cluster_bytes,
                                  err) == 0)
        return 0;
    return dc_wrap(err, "compressed cluster of the volume's byte %" PRIu64 ", at %" PRIu64,
                   run->guest, run->host);
}

static void task_unpack(struct worker *w, struct image_task *t)
{
    for (size_t i = 0; i < t->runs; i++) {
        const struct dc_image_run *run = &t->run[i];
        const uint8_t *in = t->in + (run->host - t->run->host);
        char *out = (char *)t->out + (run->guest - t->guest);

        if (image_unpack(w->decoder, w->pool->spec.head, run, in, out, &t->err) != 0)
            return;
    }
}

static void *worker_run(void *arg)
{
    struct worker *w = arg;
    struct image_pool *p = w->pool;

    pthread_mutex_lock(&p->lock);
    while (!p->stop) {
        struct image_task *t = queue_pop(&p->todo);

        if (!t) {
            pthread_cond_wait(&p->more, &p->lock);
            continue;
        }
        pthread_mutex_unlock(&p->lock);
        task_unpack(w, t);
        pthread_mutex_lock(&p->lock);
        queue_push(&p->done, t);
        dc_bell_ring(p->spec.bell);
    }
    pthread_mutex_unlock(&p->lock);
    return NULL;
}

static int tasks_new(struct image_pool *p, struct dc_err *err)
{
    p->tasks = calloc(p->spec.tasks, sizeof *p->tasks);
    if (!p->tasks)
        return dc_fail(err, DC_NO_MEMORY, 0, "unpack an image");
    for (unsigned i = 0; i < p->spec.tasks; i++) {
        struct image_task *t = &p->tasks[i];

        t->next = p->idle;
        p->idle = t;
    }
    return 0;
}

static int workers_start(struct image_pool *p, struct dc_err *err)
{
    while (p->running < p->spec.threads) {
        struct worker *w = &p->workers[p->running];

        w->pool = p;
        if (image_decoder_new(p->spec.head, &w->decoder, err) != 0)
            return -1;
        int rc = pthread_create(&w->thread, NULL, worker_run, w);
        if (rc != 0)
            return dc_fail(err, DC_NO_MEMORY, rc, "start a thread to unpack an image");
        p->running++;
    }
    return 0;
}

int image_pool_new(const struct image_pool_spec *spec, struct image_pool **ret,
                   struct dc_err *err)
{
    struct image_pool *p = calloc(1, sizeof *p);

    assert(spec->threads <= THREADS_MAX);
    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "unpack an image");
    p->spec = *spec;
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->more, NULL);
    if (tasks_new(p, err) != 0 || workers_start(p, err) != 0) {
        image_pool_free(p);
        return -1;
    }
    *ret = p;
    return 0;
}

void image_pool_free(struct image_pool *p)
{
    if (!p)
        return;
    pthread_mutex_lock(&p->lock);
    p->stop = true;
    pthread_cond_broadcast(&p->more);
    pthread_mutex_unlock(&p->lock);
    for (unsigned i = 0; i < p->running; i++)
        pthread_join(p->workers[i].thread, NULL);
    for (unsigned i = 0; i < THREADS_MAX; i++)
        dc_block_decoder_free(p->workers[i].decoder);
    for (unsigned i = 0; p->tasks && i < p->spec.tasks; i++) {
        free(p->tasks[i].in);
        free(p->tasks[i].own);
    }
    free(p->tasks);
    pthread_cond_destroy(&p->more);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

bool image_pool_idle(const struct image_pool *p)
{
    return p->idle != NULL;
}

struct image_task *image_pool_take(struct image_pool *p, struct dc_err *err)
{
    struct image_task *t = p->idle;

    if (!t->in) { /* few images need all tasks */
        t->in = malloc(p->spec.in_bytes);
        t->own = p->spec.out_bytes > 0 ? malloc(p->spec.out_bytes) : NULL;
    }
    if (!t->in || (p->spec.out_bytes > 0 && !t->own)) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "unpack an image");
        return NULL;
    }
    p->idle = t->next;
    return t;
}

void image_pool_untake(struct image_pool *p, struct image_task *t)
{
    t->next = p->idle;
    p->idle = t;
}

void image_pool_put(struct image_pool *p, struct image_task *t)
{
    p->busy++;
    pthread_mutex_lock(&p->lock);
    queue_push(&p->todo, t);
    pthread_cond_signal(&p->more);
    pthread_mutex_unlock(&p->lock);
}

struct image_task *image_pool_done(struct image_pool *p)
{
    pthread_mutex_lock(&p->lock);
    struct image_task *t = queue_pop(&p->done);
    pthread_mutex_unlock(&p->lock);
    return t;
}

void image_pool_release(struct image_pool *p, struct image_task *t)
{
    image_pool_untake(p, t);
    p->busy--;
}

bool image_pool_busy(const struct image_pool *p)
{
    return p->busy > 0;
}
