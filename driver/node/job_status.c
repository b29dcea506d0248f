// SPDX-License-Identifier: Apache-2.0
/* node/job_status.c - what a job shows of itself, and how others wait for it to change. */
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "node/changes.h"
#include "node/metrics.h"

void dc_job_get_status(struct dc_table *t, const struct dc_job *job, struct dc_job_view *ret)
{
    pthread_mutex_lock(&t->lock);
    *ret = job->view;
    if (!dc_phase_ended(ret->phase))
        ret->elapsed_ms = (dc_clock_ns() - job->since_ns) / DC_NS_PER_MS;
    pthread_mutex_unlock(&t->lock);
}

bool dc_job_cancelled(struct dc_table *t, const struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    bool cancelled = job->cancel;
    pthread_mutex_unlock(&t->lock);
    return cancelled;
}

void dc_table_wait_locked(struct dc_table *t, uint32_t timeout_ms)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;
    struct timespec ts = {.tv_sec = (time_t)(until / DC_NS_PER_S),
                          .tv_nsec = (long)(until % DC_NS_PER_S)};

    (void)pthread_cond_timedwait(&t->changed, &t->lock, &ts); /* callers look again anyway */
}

void dc_job_wait(struct dc_table *t, const struct dc_job *job, unsigned version,
                 uint32_t timeout_ms)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;

    pthread_mutex_lock(&t->lock);
    for (uint64_t now; job->view.version == version && (now = dc_clock_ns()) < until;)
        dc_table_wait_locked(t, (uint32_t)((until - now) / DC_NS_PER_MS) + 1);
    pthread_mutex_unlock(&t->lock);
}

void dc_job_progress(struct dc_table *t, struct dc_job *job,
                     const struct dc_fill_progress *progress)
{
    pthread_mutex_lock(&t->lock);
    (job->pushes ? dc_node_metrics_pushed
                 : dc_node_metrics_progress)(t->metrics, &job->view.progress, progress);
    job->view.progress = *progress;
    bool flushes = progress->state == DC_FILL_FLUSHING &&
                   job->view.phase != DECANT__V1ALPHA1__FILL_PHASE__FLUSHING;
    if (flushes)
        job->view.phase = DECANT__V1ALPHA1__FILL_PHASE__FLUSHING;
    dc_job_changed(t, job, flushes);
    pthread_mutex_unlock(&t->lock);
}

void dc_job_phase(struct dc_table *t, struct dc_job *job, Decant__V1alpha1__FillPhase phase)
{
    pthread_mutex_lock(&t->lock);
    job->view.phase = phase;
    dc_job_changed(t, job, true);
    pthread_mutex_unlock(&t->lock);
}

int dc_job_set_content(struct dc_table *t, struct dc_job *job,
                       const struct dc_volume_content *content, struct dc_err *err)
{
    struct dc_volume_content *copy = malloc(sizeof *copy);

    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "record of the volume");
    *copy = *content;
    pthread_mutex_lock(&t->lock);
    free(job->content);
    job->content = copy;
    pthread_mutex_unlock(&t->lock);
    return 0;
}

void dc_job_get_content(struct dc_table *t, const struct dc_job *job,
                        struct dc_volume_content *ret)
{
    pthread_mutex_lock(&t->lock);
    *ret = job->content ? *job->content : (struct dc_volume_content){0};
    pthread_mutex_unlock(&t->lock);
}

void dc_job_trouble(struct dc_table *t, struct dc_job *job, const struct dc_err *err)
{
    pthread_mutex_lock(&t->lock);
    job->view.err = *err;
    dc_job_changed(t, job, false);
    pthread_mutex_unlock(&t->lock);
}
