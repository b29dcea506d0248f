// SPDX-License-Identifier: Apache-2.0
/* format/image_unpack_threads.c - threads that unpack compressed clusters. */
#include "format/image_read.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/num.h"
#include "base/system/cgroup.h"
#include "decant/cleanup.h"
#include "decode/block_decoder.h"
#include "net/wakeup.h"

struct unpack_threads {
    struct unpack_threads_spec spec;
    struct dc_threads threads;
    struct dc_block_decoder *decoders[DC_THREADS_MAX]; /* One per thread. */
    struct dc_channel todo, done;

    /* Used only by the calling thread. */
    struct image_task *tasks, *idle;
    unsigned busy; /* Tasks queued and not yet released. */
};

unsigned unpack_threads_choose_count(unsigned asked)
{
    return DC_MIN(asked > 0 ? asked : dc_count_processors(), (unsigned)DC_IMAGE_THREADS_MAX);
}

int image_decoder_new(const struct dc_image_head *h, struct dc_block_decoder **ret,
                      struct dc_err *err)
{
    return dc_block_decoder_new(h->compression, ret, err);
}

int image_unpack(struct dc_block_decoder *d, const struct dc_image_head *h,
                 const struct dc_image_run *run, const void *in, void *out, struct dc_err *err)
{
    /* The disk's last cluster may decompress to less than a full cluster. */
    if (dc_block_decoder_run(d, in, (size_t)run->bytes, out,
                             dc_image_guest_bytes(h, run->guest), h->cluster_bytes, err) == 0)
        return 0;
    return dc_wrap(err,
                   "compressed cluster for volume offset %" PRIu64 ", at file offset %" PRIu64,
                   run->guest, run->host);
}

static void unpack_task(const struct unpack_threads *p, struct dc_block_decoder *decoder,
                        struct image_task *t)
{
    for (size_t i = 0; i < t->runs; i++) {
        const struct dc_image_run *run = &t->run[i];
        const uint8_t *in = t->in + (run->host - t->run->host);
        char *out = (char *)t->out + (run->guest - t->guest);

        if (image_unpack(decoder, p->spec.head, run, in, out, &t->err) != 0)
            return;
    }
}

static void unpack_tasks(void *arg, unsigned index)
{
    struct unpack_threads *p = arg;
    struct dc_link *link;

    while ((link = dc_channel_take(&p->todo))) {
        unpack_task(p, p->decoders[index], dc_container_of(link, struct image_task, link));
        (void)dc_channel_put(&p->done, link);
        dc_wakeup_signal(p->spec.wakeup);
    }
}

static int start_threads(struct unpack_threads *p, struct dc_err *err)
{
    for (unsigned i = 0; i < p->spec.threads; i++) {
        if (image_decoder_new(p->spec.head, &p->decoders[i], err) != 0)
            return -1;
    }
    p->threads = (struct dc_threads){.run = unpack_tasks, .arg = p};
    int rc = p->spec.threads > 0 ? dc_threads_start(&p->threads, p->spec.threads) : 0;
    return rc == 0 ? 0 : dc_fail(err, DC_NO_MEMORY, rc, "start a thread to unpack an image");
}

static int tasks_new(struct unpack_threads *p, struct dc_err *err)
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

int unpack_threads_new(const struct unpack_threads_spec *spec, struct unpack_threads **ret,
                       struct dc_err *err)
{
    struct unpack_threads *p = calloc(1, sizeof *p);

    assert(spec->threads <= DC_THREADS_MAX);
    if (!p)
        return dc_fail(err, DC_NO_MEMORY, 0, "unpack an image");
    p->spec = *spec;
    dc_channel_init(&p->todo);
    dc_channel_init(&p->done);
    if (tasks_new(p, err) != 0 || start_threads(p, err) != 0) {
        unpack_threads_free(p);
        return -1;
    }
    *ret = p;
    return 0;
}

void unpack_threads_free(struct unpack_threads *p)
{
    if (!p)
        return;
    dc_channel_cancel(&p->todo);
    dc_threads_join(&p->threads);
    for (unsigned i = 0; i < DC_THREADS_MAX; i++)
        dc_block_decoder_free(p->decoders[i]);
    for (unsigned i = 0; p->tasks && i < p->spec.tasks; i++) {
        free(p->tasks[i].in);
        free(p->tasks[i].own);
    }
    free(p->tasks);
    dc_channel_done(&p->todo);
    dc_channel_done(&p->done);
    free(p);
}

bool unpack_threads_has_idle_task(const struct unpack_threads *p)
{
    return p->idle != NULL;
}

struct image_task *unpack_threads_take(struct unpack_threads *p, struct dc_err *err)
{
    struct image_task *t = p->idle;

    if (!t->in) { /* Allocate lazily, since few images need every task. */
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

void unpack_threads_return_unused(struct unpack_threads *p, struct image_task *t)
{
    t->next = p->idle;
    p->idle = t;
}

void unpack_threads_put(struct unpack_threads *p, struct image_task *t)
{
    p->busy++;
    (void)dc_channel_put(&p->todo, &t->link);
}

struct image_task *unpack_threads_poll_completed(struct unpack_threads *p)
{
    struct dc_link *link = dc_channel_poll(&p->done);

    return link ? dc_container_of(link, struct image_task, link) : NULL;
}

void unpack_threads_release(struct unpack_threads *p, struct image_task *t)
{
    unpack_threads_return_unused(p, t);
    p->busy--;
}

bool unpack_threads_busy(const struct unpack_threads *p)
{
    return p->busy > 0;
}
