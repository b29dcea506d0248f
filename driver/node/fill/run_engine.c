// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/run_engine.c - runs the engine on an event loop, and relays progress, bandwidth
 * limits and cancellation.
 */
#include "node/fill/run_engine.h"
#include "net/connection_tuner.h"

#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "location/source_kinds.h"
#include "source/source.h"

#define SHARE_MS 200u
/* A fast disk writes about 100 MB between two checks of its free space. */
#define SPACE_CHECK_MS 50u

static void log_resumed(struct fill_run *r, const struct dc_fill_progress *p)
{
    char bytes[24];

    if (r->resume_logged || (p->resumed == 0 && !p->restarted))
        return;
    r->resume_logged = true;
    (void)snprintf(bytes, sizeof bytes, "%llu", (unsigned long long)p->resumed);
    dc_log(DC_LOG_INFO, "node",
           p->restarted ? "the volume, the source or a size has changed: the fill starts over"
           : p->downloads_again
               ? "the fill keeps the data it has written, but must download it again"
               : "the fill resumes where it was stopped",
           {"fill", r->job->record.fill_id}, {"claim", r->job->record.claim},
           {"resumed", bytes});
}

/*
 * Gives up the fill's bandwidth share while it uses another fill's download, and takes it back
 * if that download fails.
 */
static void update_download_sharing(struct fill_run *r, const struct dc_fill_progress *p)
{
    bool shares = p->shared_with[0];

    if (shares == r->shares_download)
        return;
    r->shares_download = shares;
    if (shares && r->has_bandwidth_share)
        dc_bandwidth_leave(&r->agent->bandwidth, &r->bandwidth);
    else if (!shares && !r->has_bandwidth_share)
        dc_bandwidth_join(&r->agent->bandwidth, &r->bandwidth);
    r->has_bandwidth_share = !shares;
    if (shares) /* The fill writes from the other fill's buffers, so release its own. */
        dc_jobs_release_memory(r->agent, &r->job->memory, r->job->memory.overhead);
    dc_log(DC_LOG_INFO, "node",
           shares ? "the fill shares the download of another fill"
                  : "the fill continues with a download of its own",
           {"fill", r->job->record.fill_id}, {"claim", r->job->record.claim},
           {"with", shares ? p->shared_with : NULL});
}

static void log_engine_warning(const struct fill_run *r, const struct dc_fill_progress *p)
{
    if (p->note[0])
        dc_log(DC_LOG_WARN, "node",
               r->files && !r->archive ? "not all files have a checksum"
                                       : "part of the source was left out",
               {"fill", r->job->record.fill_id}, {"claim", r->job->record.claim},
               {"what", p->note});
}

static void log_wait(const struct fill_run *r, const struct dc_fill_progress *p)
{
    const struct dc_fill_progress *before = &r->job->status.progress;

    if (p->waits[0] && strcmp(p->waits, before->waits) != 0)
        dc_log(DC_LOG_WARN, "node",
               p->waits_for == DC_WAIT_SOURCE ? "the download is waiting"
                                              : "the fill is waiting for its volume",
               {"fill", r->job->record.fill_id}, {"claim", r->job->record.claim},
               {"for", p->waits});
}

static void report_progress(struct fill_run *r, struct dc_fill_progress p)
{
    if (r->directories.n > 0)
        dc_directories_aggregate_progress(&r->directories, &p);
    dc_job_set_progress(r->agent->table, r->job, &p);
}

static void on_progress(void *arg, const struct dc_fill_progress *progress)
{
    struct fill_run *r = arg;

    log_resumed(r, progress);
    update_download_sharing(r, progress);
    log_wait(r, progress);
    report_progress(r, *progress);
}

static void on_done(void *arg, const struct dc_fill_progress *progress,
                    const struct dc_err *err)
{
    struct fill_run *r = arg;

    r->fill = NULL;
    dc_loop_timer_disarm(r->task.loop, &r->bandwidth_timer);
    log_resumed(r, progress);
    update_download_sharing(r, progress);
    log_engine_warning(r, progress);
    report_progress(r, *progress);
    r->err = *err;
    dc_loop_task_end(&r->task);
}

/*
 * Updates the fill's bandwidth and connection limits, which change as other fills start and
 * end.
 */
static void on_bandwidth_timer(struct dc_loop_timer *timer)
{
    struct fill_run *r = dc_container_of(timer, struct fill_run, bandwidth_timer);
    struct dc_bandwidth *all = &r->agent->bandwidth;

    dc_sandboxed_set_limits(r->fill, dc_bandwidth_get_share(all, &r->bandwidth),
                            dc_connection_limit(dc_bandwidth_get_connections(all)));
    if (all->total > 0 || dc_source_has_trait(&r->spec.source, DC_TRAIT_WEB))
        dc_loop_timer_arm(r->task.loop, timer, SHARE_MS);
}

static void start_engine(struct dc_loop_task *task)
{
    struct fill_run *r = dc_container_of(task, struct fill_run, task);
    const struct dc_fill_events events = {on_progress, on_done, r};
    struct dc_sandbox_options options = r->agent->sandboxing;

    r->spec.source.memory = dc_job_reservation_get_account(&r->job->memory);
    options.group = r->download ? dc_shared_download_child(r->download) : NULL;
    if (dc_sandboxed_fill_start(r->task.loop, &options, &r->spec, &events, &r->fill, &r->err) !=
        0) {
        dc_loop_task_end(task);
        return;
    }
    on_bandwidth_timer(&r->bandwidth_timer);
}

static void cancel_engine(struct dc_loop_task *task)
{
    struct fill_run *r = dc_container_of(task, struct fill_run, task);

    if (r->fill)
        dc_sandboxed_cancel(r->fill);
}

/*
 * Waits for a change, or checks for an idle upload when that is due. The caller holds the
 * table's lock, which is released temporarily.
 */
static void wait_upload(struct fill_run *r)
{
    struct dc_table *t = r->agent->table;
    uint64_t now = dc_clock_ns();

    if (now < r->check_ns) {
        (void)dc_monitor_wait_until(&t->monitor, r->check_ns);
        return;
    }
    r->check_ns = now + DC_UPLOAD_IDLE_CHECK_MS * DC_NS_PER_MS;
    dc_monitor_unlock(&t->monitor);
    if (dc_upload_check_idle(r->upload))
        dc_jobs_schedule(r->agent);
    dc_monitor_lock(&t->monitor);
}

static bool is_disk_nearly_full(const struct fill_run *r)
{
    struct statvfs fs;

    return r->min_available_bytes > 0 && fstatvfs(r->work.volume, &fs) == 0 &&
           (uint64_t)fs.f_bavail * fs.f_frsize < r->min_available_bytes;
}

/* Like wait_upload(), but checks the free space. Returns true if too little is left. */
static bool watch_free_space(struct fill_run *r)
{
    struct dc_table *t = r->agent->table;

    if (dc_clock_ns() < r->check_ns) {
        (void)dc_monitor_wait_until(&t->monitor, r->check_ns);
        return false;
    }
    dc_monitor_unlock(&t->monitor);
    const bool lacks_space = is_disk_nearly_full(r);

    dc_monitor_lock(&t->monitor);
    r->check_ns = dc_clock_ns() + SPACE_CHECK_MS * DC_NS_PER_MS;
    return lacks_space;
}

static int run_and_wait(struct fill_run *r, struct dc_err *err)
{
    struct dc_table *t = r->agent->table;
    bool lacks_space = false;

    r->err = (struct dc_err){0};
    r->task.monitor = &t->monitor;
    r->task.start = start_engine;
    r->task.cancel = cancel_engine;
    r->bandwidth_timer.fire = on_bandwidth_timer;
    dc_loop_task_post(&r->task);
    dc_monitor_lock(&t->monitor);
    while (!dc_loop_task_is_done(&r->task, r->job->cancel || lacks_space)) {
        if (r->upload)
            wait_upload(r);
        else if (r->min_available_bytes > 0 && !lacks_space)
            lacks_space = watch_free_space(r);
        else
            dc_monitor_wait(&t->monitor);
    }
    dc_monitor_unlock(&t->monitor);
    /*
     * The volume may contain data from here on. An upload that follows a rejected one must
     * erase it.
     */
    r->spec.reads_as_zeros = false;
    r->spec.zero_limit = 0;
    if (!dc_job_cancelled(t, r->job) && (lacks_space || is_disk_nearly_full(r))) {
        (void)dc_fail(err, DC_NO_SPACE, 0,
                      "the disk that the new volume shares with others is nearly full");
        return dc_err_set_remedy(err, DC_REMEDY_STORAGE);
    }
    *err = r->err;
    return err->kind == DC_OK ? 0 : -1;
}

static int run_remote(struct fill_run *r, struct dc_err *err)
{
    if (dc_remote_source_begin(r->remote, &r->spec.source.inlet, err) != 0)
        return -1;
    int rc = run_and_wait(r, err);
    dc_remote_source_end(r->remote);
    return rc;
}

/* Only downloads have a share of the bandwidth. */
int dc_run_engine(struct fill_run *r, struct dc_err *err)
{
    if (r->remote)
        return run_remote(r, err);

    bool downloads = dc_source_has_trait(&r->spec.source, DC_TRAIT_WEB);

    if (downloads)
        dc_bandwidth_join(&r->agent->bandwidth, &r->bandwidth);
    r->has_bandwidth_share = downloads;
    r->shares_download = false;
    int rc = run_and_wait(r, err);
    if (r->has_bandwidth_share)
        dc_bandwidth_leave(&r->agent->bandwidth, &r->bandwidth);
    return rc;
}
