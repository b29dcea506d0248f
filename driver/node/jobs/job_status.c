// SPDX-License-Identifier: Apache-2.0
/* node/jobs/job_status.c - reads and updates job status, and lets watchers wait for changes. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "node/jobs/table.h"
#include "node/metrics.h"

void dc_job_changed(struct dc_table *t, struct dc_job *job, bool news)
{
    job->status.version++;
    job->status.change = ++t->change;
    if (news)
        job->urgent_change = t->urgent_change = t->change;
    dc_monitor_wake_all(&t->monitor);
}

static Decant__V1alpha1__GoneFill *make_gone_fill(const struct dc_fence *f)
{
    Decant__V1alpha1__GoneFill *gone = malloc(sizeof *gone);

    if (!gone)
        return NULL;
    decant__v1alpha1__gone_fill__init(gone);
    gone->generation = f->seen;
    gone->fill_id = strdup(f->fill_id);
    if (gone->fill_id)
        return gone;
    free(gone);
    return NULL;
}

bool dc_table_list_removed(struct dc_table *t, uint64_t since,
                           Decant__V1alpha1__GoneFill ***ret, size_t *ret_n)
{
    size_t n = 0;

    dc_monitor_lock(&t->monitor);
    for (const struct dc_fence *f = t->fences.first; f; f = f->next)
        n += f->removed_at_change > since;
    *ret = n > 0 ? calloc(n, sizeof **ret) : NULL;
    *ret_n = 0;
    for (const struct dc_fence *f = t->fences.first; f && *ret; f = f->next) {
        if (f->removed_at_change <= since)
            continue;
        (*ret)[*ret_n] = make_gone_fill(f);
        *ret_n += (*ret)[*ret_n] != NULL;
    }
    dc_monitor_unlock(&t->monitor);
    return *ret_n == n;
}

size_t dc_table_list_changed(struct dc_table *t, bool news, uint64_t *since,
                             struct dc_job **ret, size_t max)
{
    size_t n = 0;

    dc_monitor_lock(&t->monitor);
    for (struct dc_job *job = t->jobs; job && n < max; job = job->next)
        if (dc_job_is_visible(job) &&
            (news ? job->urgent_change : job->status.change) > *since) {
            job->refs++;
            ret[n++] = job;
        }
    *since = t->change;
    dc_monitor_unlock(&t->monitor);
    return n;
}

size_t dc_table_list(struct dc_table *t, struct dc_job **ret, size_t max)
{
    uint64_t since = 0;

    return dc_table_list_changed(t, false, &since, ret, max);
}

/* --- One job --- */

void dc_job_get_status(struct dc_table *t, const struct dc_job *job, struct dc_job_status *ret)
{
    dc_monitor_lock(&t->monitor);
    *ret = job->status;
    if (!dc_phase_ended(ret->phase))
        ret->elapsed_ms = (dc_clock_ns() - job->since_ns) / DC_NS_PER_MS;
    dc_monitor_unlock(&t->monitor);
}

bool dc_job_cancelled(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool cancelled = job->cancel;
    dc_monitor_unlock(&t->monitor);
    return cancelled;
}

bool dc_job_sleep(struct dc_table *t, const struct dc_job *job, uint32_t timeout_ms)
{
    dc_monitor_lock(&t->monitor);
    if (!job->cancel)
        (void)dc_monitor_wait_until(&t->monitor, dc_clock_ns() + timeout_ms * DC_NS_PER_MS);
    bool cancelled = job->cancel;
    dc_monitor_unlock(&t->monitor);
    return cancelled;
}

void dc_job_wait(struct dc_table *t, const struct dc_job *job, unsigned version,
                 uint32_t timeout_ms)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;

    dc_monitor_lock(&t->monitor);
    while (job->status.version == version && dc_monitor_wait_until(&t->monitor, until))
        continue;
    dc_monitor_unlock(&t->monitor);
}

bool dc_job_await_confirmation(struct dc_table *t, struct dc_job *job, uint64_t until_ns)
{
    dc_monitor_lock(&t->monitor);
    const uint64_t read_ns = DC_MAX(dc_clock_ns(), job->confirmed_ns + 1);

    job->status.unconfirmed_read_ns = read_ns;
    dc_job_changed(t, job, true);
    while (job->confirmed_ns < read_ns && !job->cancel && dc_clock_ns() < until_ns)
        (void)dc_monitor_wait_until(&t->monitor,
                                    DC_MIN(until_ns, dc_clock_ns() + 60 * DC_NS_PER_S));
    const bool is_confirmed = job->confirmed_ns >= read_ns;

    if (job->cancel)
        job->status.unconfirmed_read_ns = 0;
    dc_monitor_unlock(&t->monitor);
    return is_confirmed;
}

void dc_job_confirm(struct dc_table *t, struct dc_job *job, uint64_t read_ns)
{
    dc_monitor_lock(&t->monitor);
    const uint64_t latest_ns = job->status.unconfirmed_read_ns;

    job->confirmed_ns = DC_MAX(job->confirmed_ns, DC_MIN(read_ns, latest_ns));
    if (job->confirmed_ns >= latest_ns)
        job->status.unconfirmed_read_ns = 0;
    dc_monitor_wake_all(&t->monitor);
    dc_monitor_unlock(&t->monitor);
}

void dc_job_renew_lease(struct dc_table *t, struct dc_job *job, uint32_t lease_ms)
{
    const uint64_t end_ns = dc_clock_ns() + lease_ms * DC_NS_PER_MS;

    dc_monitor_lock(&t->monitor);
    job->lease_end_ns = lease_ms > 0 ? DC_MAX(job->lease_end_ns, end_ns) : 0;
    dc_monitor_unlock(&t->monitor);
}

bool dc_job_has_lease(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    const bool has_lease = job->lease_end_ns == 0 || dc_clock_ns() < job->lease_end_ns;
    dc_monitor_unlock(&t->monitor);
    return has_lease;
}

bool dc_job_is_lease_limited(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    const bool is_limited = job->lease_end_ns > 0;
    dc_monitor_unlock(&t->monitor);
    return is_limited;
}

void dc_job_set_progress(struct dc_table *t, struct dc_job *job,
                         const struct dc_fill_progress *progress)
{
    const struct dc_fill_progress *before = &job->status.progress;

    dc_monitor_lock(&t->monitor);
    dc_node_metrics_progress(t->metrics, before, progress);
    if (progress->pulled > before->pulled || progress->durable > before->durable ||
        progress->verified > before->verified)
        t->lanes[DC_LANE_FILLS].progress_ns = dc_clock_ns();
    job->status.progress = *progress;
    bool flushes = progress->state == DC_FILL_FLUSHING &&
                   job->status.phase != DECANT__V1ALPHA1__FILL_PHASE__FLUSHING;
    if (flushes)
        job->status.phase = DECANT__V1ALPHA1__FILL_PHASE__FLUSHING;
    dc_job_changed(t, job, flushes);
    dc_monitor_unlock(&t->monitor);
}

void dc_job_export_progress(struct dc_table *t, struct dc_job *job,
                            const struct dc_export_progress *progress)
{
    const struct dc_export_progress *before = &job->status.export;

    dc_monitor_lock(&t->monitor);
    dc_node_metrics_pushed(t->metrics, before, progress);
    if (progress->read > before->read || progress->stored > before->stored ||
        progress->verified > before->verified)
        t->lanes[DC_LANE_PUSHES].progress_ns = dc_clock_ns();
    job->status.export = *progress;
    dc_job_changed(t, job, false);
    dc_monitor_unlock(&t->monitor);
}

void dc_job_set_listed_files(struct dc_table *t, struct dc_job *job, uint64_t files)
{
    dc_monitor_lock(&t->monitor);
    if (files != job->status.listed_files) {
        /* No queued job waits for a download. */
        if (job->kind == DC_JOB_FILL || job->lane == DC_LANE_PUSHES)
            t->lanes[job->lane].progress_ns = dc_clock_ns();
        job->status.listed_files = files;
        dc_job_changed(t, job, false);
    }
    dc_monitor_unlock(&t->monitor);
}

void dc_job_set_phase(struct dc_table *t, struct dc_job *job, Decant__V1alpha1__FillPhase phase)
{
    dc_monitor_lock(&t->monitor);
    job->status.phase = phase;
    dc_job_changed(t, job, true);
    dc_monitor_unlock(&t->monitor);
}

int dc_job_set_content(struct dc_table *t, struct dc_job *job,
                       const struct dc_volume_content *content, struct dc_err *err)
{
    struct dc_volume_content *copy = malloc(sizeof *copy);

    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "record of the volume");
    *copy = *content;
    dc_monitor_lock(&t->monitor);
    free(job->content);
    job->content = copy;
    dc_monitor_unlock(&t->monitor);
    return 0;
}

void dc_job_get_content(struct dc_table *t, const struct dc_job *job,
                        struct dc_volume_content *ret)
{
    dc_monitor_lock(&t->monitor);
    *ret = job->content ? *job->content : (struct dc_volume_content){0};
    dc_monitor_unlock(&t->monitor);
}

void dc_job_report_error(struct dc_table *t, struct dc_job *job, const struct dc_err *err)
{
    dc_monitor_lock(&t->monitor);
    job->status.err = *err;
    dc_job_changed(t, job, false);
    dc_monitor_unlock(&t->monitor);
}
