// SPDX-License-Identifier: Apache-2.0
/*
 * node/run_job.c - runs one job (a fill, an export or a clone source) on its own thread.
 *
 *   stage, publish -> fill, serve or push -> unpublish, unstage -> remove the journal record
 *
 * Each CSI call is journalled before it is made, so that crash recovery undoes exactly the
 * steps that may have happened.
 *
 * The thread blocks in CSI calls and otherwise sleeps. The volume counts as in use until its
 * journal record is removed, so no other job can start on it while it may still be attached. A
 * failed detach is retried until it succeeds or the agent stops. In that case the next agent
 * finds the record.
 *
 * The fill's progress is kept whenever another attempt could resume: after a temporary failure,
 * when the agent stops or is killed, and when a newer generation takes over.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/agent.h"
#include "node/features.h"

#define DETACH_RETRY_MS     500u
#define DETACH_RETRY_MAX_MS 8000u

struct job_run {
    struct dc_agent *agent;
    struct dc_job *job;
    struct dc_request *req;
    struct dc_csi_node *node;
    struct dc_csi_attach_state attach_state;
    struct dc_source_volume source_volume;
    int device;      /* The block device, held open during the fill, or -1. */
    bool journalled; /* A journal record may exist. */
};

static const char *format_decimal(char text[24], uint64_t n)
{
    (void)snprintf(text, 24, "%llu", (unsigned long long)n);
    return text;
}

static void log_job_start(const struct job_run *r)
{
    const struct dc_journal_record *rec = &r->job->record;
    char generation[24];

    dc_log(DC_LOG_INFO, "node",
           r->job->recovering                    ? "detaching volumes left by a crash"
           : r->job->kind == DC_JOB_EXPORT       ? "export begins"
           : r->job->kind == DC_JOB_CLONE_SOURCE ? "clone source serving begins"
                                                 : "fill begins",
           {"fill", rec->fill_id}, {"claim", rec->claim},
           {"generation", format_decimal(generation, (uint64_t)rec->generation)},
           {"driver", rec->driver}, {"volume", rec->volume_id});
}

static void log_job_end(const struct job_run *r, const struct dc_err *err)
{
    const struct dc_journal_record *rec = &r->job->record;
    struct dc_job_status v;
    char bytes[24], resumed[24], ms[24];

    dc_job_get_status(r->agent->table, r->job, &v);
    const bool export = r->job->kind == DC_JOB_EXPORT;
    const char *digest = export ? v.export.digest : v.progress.digest;
    const struct dc_field fields[] = {
        {"fill", rec->fill_id},
        {"claim", rec->claim},
        {"bytes", format_decimal(bytes, export ? v.export.stored : v.progress.durable)},
        {"resumed", format_decimal(resumed, export ? v.export.resumed : v.progress.resumed)},
        {"ms", format_decimal(ms, v.elapsed_ms)},
        {"digest", digest[0] ? digest : NULL},
        {NULL, NULL},
    };
    if (r->job->recovering && err->kind == DC_RESTARTED)
        dc_log_fields(DC_LOG_INFO, "node", "detached volumes left by a crash", fields);
    else if (err->kind == DC_OK)
        dc_log_fields(DC_LOG_INFO, "node", "fill ends: succeeded", fields);
    else if (err->kind == DC_CANCELLED)
        dc_log_fields(DC_LOG_INFO, "node", "fill ends: cancelled", fields);
    else
        dc_log_err(DC_LOG_ERROR, "node", "fill ends: failed", err, fields);
}

static int check_cancelled(const struct job_run *r, struct dc_err *err)
{
    if (!dc_job_cancelled(r->agent->table, r->job))
        return 0;
    return dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
}

static int save_first_record(struct job_run *r, struct dc_err *err)
{
    const struct dc_journal_record *rec = &r->job->record;
    struct dc_err ignored = {0}; /* Nothing is attached, so a leftover record is harmless. */

    if (dc_journal_save(r->agent->state_dir, rec, err) != 0) {
        (void)dc_journal_remove(r->agent->state_dir, rec->fill_id, &ignored);
        return -1;
    }
    r->journalled = true;
    return 0;
}

static int record_attach_step(void *arg, const struct dc_csi_progress *reach,
                              struct dc_err *err)
{
    struct job_run *r = arg;

    r->job->record.attach_progress = *reach;
    if (reach->step < DC_CSI_UNPUBLISHING && !r->journalled)
        return save_first_record(r, err);
    return dc_journal_step(r->agent->state_dir, &r->job->record, reach->step, err);
}

static int open_driver(struct job_run *r, bool *ret_new, struct dc_err *err)
{
    const struct dc_journal_record *rec = &r->job->record;

    return dc_driver_cache_take(r->agent, rec->fill_id, rec->driver, &r->node, ret_new, err);
}

/* Logs the driver's NodeGetInfo response. This is only diagnostic, so errors are ignored. */
static void log_driver(const struct job_run *r)
{
    const struct dc_journal_record *rec = &r->job->record;
    const struct dc_field fields[] = {
        {"fill", rec->fill_id}, {"claim", rec->claim}, {NULL, NULL}};
    char max[24];
    struct dc_csi_info info;
    struct dc_err err = {0};

    if (dc_csi_node_info(r->node, &info, &err) != 0) {
        dc_log_err(DC_LOG_WARN, "node", "cannot get the driver's node information; continuing",
                   &err, fields);
        return;
    }
    dc_log(DC_LOG_DEBUG, "node", "the driver is responding", {"fill", rec->fill_id},
           {"claim", rec->claim}, {"driver", rec->driver}, {"node_id", info.node_id},
           {"volumes_max", format_decimal(max, (uint64_t)info.volumes_max)});
}

static int write_volume(struct job_run *r, struct dc_err *err)
{
    if (check_cancelled(r, err) != 0)
        return -1;
    if (dc_run_fill(r->agent, r->job, r->req, err) != 0) {
        dc_temporary_credentials_explain(r->job->credentials[0], err);
        return -1;
    }
    return dc_source_volume_check(&r->source_volume, err);
}

/* Fills, serves or pushes, once all volumes of the job are attached. */
static int run_attached_job(struct job_run *r, struct dc_err *err)
{
    if (r->job->kind == DC_JOB_FILL)
        return write_volume(r, err);
    if (r->job->kind == DC_JOB_CLONE_SOURCE)
        return dc_clone_source_serve(r->agent, r->job, r->req, &r->source_volume, err);
    if (r->job->lane == DC_LANE_PUSHES)
        return dc_agent_features.push_export(r->agent, r->job, r->req, &r->source_volume, err);
    return dc_agent_features.serve_export(r->agent, r->job, r->req, &r->source_volume, err);
}

/* Attaches the volume of a job that only reads. */
static int attach_source(struct job_run *r, struct dc_err *err)
{
    if (save_first_record(r, err) != 0)
        return -1;
    return dc_source_volume_attach(&r->source_volume, &r->req->source_volume, err);
}

static int attach_for_fill(struct job_run *r, struct dc_err *err)
{
    struct dc_journal_record *rec = &r->job->record;
    bool is_new;

    r->job->refused_by = rec->driver;
    if (open_driver(r, &is_new, err) != 0)
        return dc_wrap(err, "reach the CSI driver %s", rec->driver);
    if (is_new)
        log_driver(r);
    if (dc_csi_attach(r->node, &r->req->volume, &rec->paths, &r->attach_state, &r->device,
                      err) != 0)
        return dc_wrap(err, "attach volume %s", rec->volume_id);
    r->job->refused_by = rec->source_volume.driver;
    if (rec->source_volume.driver[0] &&
        dc_source_volume_attach(&r->source_volume, &r->req->source_volume, err) != 0)
        return -1;
    r->job->refused_by = NULL;
    return 0;
}

static int attach_volumes(struct job_run *r, struct dc_err *err)
{
    const struct dc_csi_volume *source = &r->req->source_volume;

    if (r->req->export && r->req->export->remote)
        return 0;
    if (r->agent->local_volume)
        return source->driver
                   ? dc_source_volume_open_local(&r->source_volume, r->job, source, err)
                   : 0;
    /*
     * Treat every attach error as retryable, as kubelet does. The driver may succeed once its
     * backend is up or its configuration is fixed.
     */
    if ((r->job->kind == DC_JOB_FILL ? attach_for_fill : attach_source)(r, err) != 0)
        return dc_err_set_remedy(err, DC_REMEDY_RETRY);
    return 0;
}

static int attach_and_work(struct job_run *r, struct dc_err *err)
{
    if (check_cancelled(r, err) != 0)
        return -1;
    /* A job without a volume gets here only if it could not be parked. */
    if (r->job->attach_later)
        return dc_fail(err, DC_NO_MEMORY, 0, "out of memory while waiting for an upload");
    return attach_volumes(r, err) == 0 ? run_attached_job(r, err) : -1;
}

/*
 * Makes one attempt to detach. Drops the connection on failure, because a restarted driver may
 * have a different socket or capabilities.
 */
static int detach_once(struct job_run *r, struct dc_err *err)
{
    const struct dc_journal_record *rec = &r->job->record;
    bool ignored;

    if (dc_source_volume_detach(&r->source_volume, err) != 0)
        return -1;
    if (!r->node && dc_csi_needs_driver(&r->attach_state.progress) &&
        open_driver(r, &ignored, err) != 0)
        return -1;
    if (dc_csi_detach(r->node, rec->volume_id, &rec->paths, &r->attach_state, err) != 0) {
        dc_csi_node_free(r->node);
        r->node = NULL;
        return -1;
    }
    return dc_journal_remove(r->agent->state_dir, rec->fill_id, err);
}

/* Sleeps for `ms`, or until the agent begins to stop. */
static void sleep_unless_stopping(struct dc_table *t, uint32_t ms)
{
    uint64_t until = dc_clock_ns() + ms * DC_NS_PER_MS;

    dc_monitor_lock(&t->monitor);
    while (!t->stopping && dc_monitor_wait_until(&t->monitor, until))
        continue;
    dc_monitor_unlock(&t->monitor);
}

/*
 * Retries detaching until it succeeds. Returns false if the agent stops first, leaving the
 * journal record for the next start.
 */
static bool detach_volumes(struct job_run *r)
{
    struct dc_table *t = r->agent->table;

    for (uint32_t delay = DETACH_RETRY_MS;; delay = DC_MIN(2 * delay, DETACH_RETRY_MAX_MS)) {
        const struct dc_field fields[] = {{"fill", r->job->record.fill_id},
                                          {"claim", r->job->record.claim},
                                          {"volume", r->job->record.volume_id},
                                          {NULL, NULL}};
        struct dc_err err = {0};

        if (detach_once(r, &err) == 0)
            return true;
        (void)dc_err_set_remedy(&err, DC_REMEDY_RETRY);
        dc_job_report_error(t, r->job, &err);
        dc_log_err(DC_LOG_WARN, "node", "cannot detach, trying again", &err, fields);
        if (dc_table_stopping(t))
            return false;
        sleep_unless_stopping(t, delay);
    }
}

/*
 * Returns true if no later attempt can resume after this error, so that saved progress should
 * be removed. A fenced fill is resumed by its newer generation.
 */
static bool is_final(const struct dc_err *err)
{
    if (err->kind == DC_OK || err->kind == DC_CANCELLED || err->kind == DC_FENCED ||
        err->kind == DC_EXISTS)
        /* The engine cleans up after a success, and CancelFill after a cancellation. */
        return false;
    return !dc_err_is_temporary(err) || err->kind == DC_CHANGED;
}

/*
 * Records the outcome, so that it can be reported after a restart. Skips jobs interrupted by a
 * shutdown, which will resume.
 */
static void record_outcome(const struct job_run *r, const struct dc_err *err)
{
    bool cut = err->kind == DC_CANCELLED || err->kind == DC_UNAVAILABLE;
    struct dc_err own = {0};

    if (r->job->recovering || (cut && dc_table_stopping(r->agent->table)))
        return;
    if (dc_record_ended(r->agent, r->job, err, &own) != 0)
        dc_log_err(DC_LOG_WARN, "node", "cannot record the end of a fill; continuing", &own,
                   NULL);
}

/* Prepares a recovered job for detaching. Retries for as long as allocation fails. */
static void begin_detach(struct job_run *r)
{
    struct dc_err err = {0};

    while (dc_source_volume_begin(&r->source_volume, r->agent, r->job, &err) != 0 &&
           !dc_table_stopping(r->agent->table)) {
        dc_err_clear(&err);
        sleep_unless_stopping(r->agent->table, DETACH_RETRY_MS);
    }
}

/*
 * Lets a detached upload job wait for the next upload. Returns true if the job was parked, and
 * the table then owns `r->req`. A job that was started on demand for one client ends instead,
 * to free its attachment slot on the node.
 */
static bool park_job(struct job_run *r, struct dc_job **ret, struct dc_err *err)
{
    if (!r->job->should_park)
        return false;
    if (r->req->msg->upload_begun) {
        dc_upload_keep_for_next_job(r->agent, r->job);
        (void)dc_err_set_remedy(err, DC_REMEDY_RETRY);
        return false;
    }
    r->job->should_park = false;
    r->job->record.attach_progress = (struct dc_csi_progress){0};
    /* The next upload has to erase what this one wrote. */
    r->req->msg->volume->reads_as_zeros = r->req->msg->volume->tail_is_exempt = false;
    return dc_table_park_and_get_next(r->agent->table, r->job, r->req, ret);
}

static struct dc_job *job_run(struct job_run *r)
{
    struct dc_job *next = NULL;
    struct dc_err err = {0};

    r->attach_state = (struct dc_csi_attach_state){
        .progress = r->job->record.attach_progress, .write = record_attach_step, .arg = r};
    log_job_start(r);
    if (r->req) {
        if (dc_source_volume_begin(&r->source_volume, r->agent, r->job, &err) == 0)
            (void)attach_and_work(r, &err); /* The result is in `err`. */
        dc_jobs_release_memory(r->agent, &r->job->memory, 0);
        /*
         * The backing storage is full, regardless of the volume's size. Retry, because space
         * may be freed.
         */
        if (dc_err_is_disk_full(&err))
            (void)dc_err_set_remedy(&err, DC_REMEDY_RETRY);
        if (is_final(&err))
            dc_progress_forget(r->agent->state_dir, r->job->record.fill_id);
        if (!r->job->should_park)
            dc_request_free(dc_steal(r->req));
    } else {
        r->journalled = true;
        begin_detach(r);
        dc_fail(&err, DC_RESTARTED, 0, DC_RESTARTED_TEXT);
    }
    dc_job_set_phase(r->agent->table, r->job, DECANT__V1ALPHA1__FILL_PHASE__RELEASING);
    dc_close_at(&r->device);
    if (r->journalled && !detach_volumes(r)) {
        r->job->should_park = false;
        dc_err_clear(&err);
        dc_fail(&err, DC_UNAVAILABLE, 0, "the agent stopped before it could detach the volume");
    }
    dc_driver_cache_put(r->agent, r->job->record.driver, r->node);
    dc_source_volume_end(&r->source_volume);
    if (park_job(r, &next, &err))
        return next;
    dc_request_free(dc_steal(r->req));
    if (r->job->upload)
        dc_upload_forget(r->agent, r->job);
    log_job_end(r, &err);
    record_outcome(r, &err);
    return dc_job_end_and_get_next(r->agent->table, r->job, &err);
}

struct dc_job *dc_job_run(struct dc_agent *agent, struct dc_job *job, struct dc_request *req)
{
    struct job_run r = {
        .agent = agent, .job = job, .req = req, .device = -1, .source_volume.device = -1};

    return job_run(&r);
}
