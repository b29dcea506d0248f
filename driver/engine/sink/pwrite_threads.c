// SPDX-License-Identifier: Apache-2.0
/*
 * sink/pwrite_threads.c - a sink that uses threads and pwrite() where io_uring is unavailable.
 *
 *   submit: ready -> todo    thread: todo -> kernel -> done    reap: done -> free
 *
 * Only the requests in the two queues are shared between threads. The eventfd is signalled when
 * `done` becomes non-empty, so reaping drains the eventfd before the queue.
 */
#include <errno.h>
#include <sys/eventfd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "sink/write_buffers.h"

/* Four concurrent 1 MiB writes keep a disk busy and match io_uring's throughput. */
enum { THREADS = 4 };

struct sink_threads {
    /* Owned by the caller's thread. The write threads read only fields that never change. */
    struct write_buffers w;
    struct dc_threads threads;
    struct dc_channel todo, done;
};

static struct sink_threads *threads_of(struct dc_sink *k)
{
    return (struct sink_threads *)(void *)k;
}

/* --- In the write threads --- */

static void run_requests(void *arg, unsigned index)
{
    struct sink_threads *t = arg;
    struct dc_link *link;

    (void)index;
    while ((link = dc_channel_take(&t->todo))) {
        struct io_request *s = dc_container_of(link, struct io_request, link);

        s->res = io_request_run(s, t->w.target, t->w.slot_bytes);
        /*
         * eventfd_write() fails only if the counter is full, in which case a wakeup is already
         * pending.
         */
        if (dc_channel_put(&t->done, link))
            (void)eventfd_write(t->w.k.fd, 1);
    }
}

/* --- In the caller's thread --- */

static int threads_submit(struct dc_sink *k, struct dc_err *err)
{
    struct sink_threads *t = threads_of(k);

    (void)err;
    if (t->w.failed)
        return 0;
    for (struct io_request *s = write_buffers_take_ready(&t->w); s; s = s->next)
        (void)dc_channel_put(&t->todo, &s->link);
    return 0;
}

static int threads_reap(struct dc_sink *k, struct dc_err *err)
{
    struct sink_threads *t = threads_of(k);
    bool failed_before = t->w.failed;
    struct dc_link *link;
    eventfd_t count;

    (void)eventfd_read(k->fd, &count); /* Ignore EAGAIN and check the queue anyway. */
    while ((link = dc_channel_poll(&t->done))) {
        struct io_request *s = dc_container_of(link, struct io_request, link);

        write_buffers_completed(&t->w, s, s->res, err);
    }
    return write_buffers_reaped(&t->w, failed_before, err);
}

/* Drops queued requests and waits for running ones. */
static void threads_close(struct dc_sink *k)
{
    struct sink_threads *t = threads_of(k);

    dc_channel_cancel(&t->todo);
    dc_threads_join(&t->threads);
    dc_channel_done(&t->todo);
    dc_channel_done(&t->done);
    dc_close_at(&k->fd);
    write_buffers_done(&t->w);
    free(t);
}

static const struct dc_sink_ops threads_ops = {
    .name = "threads",
    .borrow = write_buffers_borrow,
    .put = write_buffers_put,
    .give_back = write_buffers_give_back,
    .hold = write_buffers_hold,
    .release = write_buffers_release,
    .submit = threads_submit,
    .reap = threads_reap,
    .flush_ahead = write_buffers_flush_ahead,
    .sync = write_buffers_sync,
    .close = threads_close,
};

static void threads_close_at(struct sink_threads **t)
{
    if (*t)
        threads_close(&(*t)->w.k);
}

int dc_sink_threads_open(const struct dc_target *target, const struct dc_sink_options *options,
                         struct dc_sink **ret, struct dc_err *err)
{
    DC_AUTO(threads_close_at) struct sink_threads *t = calloc(1, sizeof *t);

    if (!t)
        return dc_fail(err, DC_NO_MEMORY, 0, "sink");
    t->w.k.fd = -1;
    t->threads = (struct dc_threads){.run = run_requests, .arg = t};
    dc_channel_init(&t->todo);
    dc_channel_init(&t->done);
    if (write_buffers_init(&t->w, &threads_ops, target, options, err) != 0)
        return -1;
    t->w.k.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (t->w.k.fd < 0)
        return dc_fail(err, DC_EXHAUSTED, errno, "eventfd of the write threads");
    int rc = dc_threads_start(&t->threads, DC_MIN((unsigned)THREADS, t->w.n_slots));
    if (rc != 0)
        return dc_fail(err, DC_EXHAUSTED, rc, "start a thread that writes");
    *ret = &dc_steal(t)->w.k;
    return 0;
}
