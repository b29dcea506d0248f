// SPDX-License-Identifier: Apache-2.0
/* base/system/work_pool.c - runs short jobs on a few threads, oldest first. */
#include "base/system/work_pool.h"

#include "base/num.h"

static void run_jobs(void *arg, unsigned thread)
{
    struct dc_work_pool *p = arg;
    struct dc_link *link;

    while ((link = dc_channel_take(&p->queue))) {
        struct dc_pool_work *w = dc_container_of(link, struct dc_pool_work, link);

        w->run(w, thread);
        dc_monitor_lock(&p->monitor);
        w->is_pending = false;
        dc_monitor_unlock(&p->monitor);
        dc_monitor_wake_all(&p->monitor);
    }
}

int dc_work_pool_init(struct dc_work_pool *p, unsigned n, struct dc_err *err)
{
    *p = (struct dc_work_pool){.threads = {.run = run_jobs, .arg = p}};
    dc_channel_init(&p->queue);
    dc_monitor_init(&p->monitor);
    const int rc = dc_threads_start(&p->threads, n);
    return rc == 0 ? 0 : dc_fail(err, DC_INTERNAL, rc, "start a thread");
}

void dc_work_pool_done(struct dc_work_pool *p)
{
    if (!p->threads.run)
        return;
    dc_channel_end(&p->queue);
    dc_threads_join(&p->threads);
    dc_channel_done(&p->queue);
    dc_monitor_done(&p->monitor);
    *p = (struct dc_work_pool){0};
}

void dc_work_submit(struct dc_work_pool *p, struct dc_pool_work *w)
{
    w->is_pending = true; /* The queue's lock publishes this. */
    (void)dc_channel_put(&p->queue, &w->link);
}

bool dc_work_is_pending(struct dc_work_pool *p, const struct dc_pool_work *w)
{
    dc_monitor_lock(&p->monitor);
    const bool is_pending = w->is_pending;
    dc_monitor_unlock(&p->monitor);
    return is_pending;
}

void dc_work_wait(struct dc_work_pool *p, const struct dc_pool_work *w)
{
    dc_monitor_lock(&p->monitor);
    while (w->is_pending)
        dc_monitor_wait(&p->monitor);
    dc_monitor_unlock(&p->monitor);
}
