// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/fill_status.c - watches the fills of each agent, and stores their status in the
 * PVCs' entries.
 *
 * A broken stream does not fail a fill, because StartFill finds the fill again. The attempt
 * counts as failed only if the agent has restarted and no longer knows the fill.
 */
#include "claims/apply/fill_status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "rpc/fill_error.h"
#include "shared/agent_client/error_json.h"

/* --- Status reports --- */

/* The interval over which the transfer rate is measured. */
#define RATE_MS 2000u

static void measure_rate(struct dc_fill_findings *f, uint64_t now_ms)
{
    uint64_t passed = now_ms - f->rate_ms;

    if (f->rate_ms == 0 || f->durable_bytes < f->rate_bytes) {
        f->rate_ms = now_ms;
        f->rate_bytes = f->durable_bytes;
    } else if (passed >= RATE_MS) {
        f->rate = (f->durable_bytes - f->rate_bytes) * 1000 / passed;
        f->rate_ms = now_ms;
        f->rate_bytes = f->durable_bytes;
    }
}

static void reset_rate(struct dc_fill_findings *f)
{
    f->rate = f->rate_ms = 0;
}

/*
 * Adds the progress since the last report to the metrics. A fill's first report is skipped,
 * because an earlier controller may have counted it.
 */
static void count_progress(struct dc_claims *c, const struct dc_fill_findings *f,
                           const Decant__V1alpha1__FillStatus *status)
{
    uint64_t pulled = status->pulled_bytes, durable = status->durable_bytes;

    if (f->state != DC_FILL_RUNNING)
        return;
    dc_claims_metrics_bytes(c->metrics, pulled - DC_MIN(pulled, f->pulled_bytes),
                            durable - DC_MIN(durable, f->durable_bytes));
    if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED)
        dc_claims_metrics_fill_time(c->metrics, dc_clock_ms() - f->begun_ms);
}

static void store_failure(struct dc_fill_findings *f, const Decant__V1alpha1__FillError *error)
{
    const char *reason = error && error->reason[0] ? error->reason : "FillFailed";
    const char *message = error && error->message[0] ? error->message : "no reason was given";
    struct dc_err err = {0};

    if (error)
        dc_fill_error_read(error, &err);
    f->cause = dc_get_error_details(&err);
    (void)snprintf(f->reason, sizeof f->reason, "%s", reason);
    dc_text_set(&f->message, message);
    dc_text_set(&f->refused_by, error ? error->refused_by : "");
    f->retryable = error && error->retryable;
    f->volume_missing = error && error->volume_missing;
    f->at_ms = dc_clock_ms();
}

static enum dc_volume_use parse_volume_use(const Decant__V1alpha1__UploadState *u)
{
    switch ((int)(u ? u->volume : DECANT__V1ALPHA1__VOLUME_USE__IN_USE)) {
    case DECANT__V1ALPHA1__VOLUME_USE__UNUSED:
        return DC_USE_IDLE;
    case DECANT__V1ALPHA1__VOLUME_USE__NOT_YET:
        return DC_USE_NOT_YET;
    case DECANT__V1ALPHA1__VOLUME_USE__WANTED:
        return DC_USE_WANTS;
    default:
        return DC_USE_WRITES;
    }
}

static void store_upload_state(struct dc_fill_findings *f,
                               const Decant__V1alpha1__UploadState *u)
{
    f->use = parse_volume_use(u);
    f->upload_ready = u != NULL;
    f->upload_empty = u && u->offset == 0;
    dc_text_set(&f->upload_problem, u && u->problem ? u->problem->message : "");
}

static void store_success(struct dc_claims *c, struct dc_entry *e,
                          const Decant__V1alpha1__FillStatus *status)
{
    struct dc_fill_findings *f = &e->fill;

    dc_text_set(&f->digest, status->digest);
    dc_text_set(&f->labels, status->labels);
    dc_text_set(&f->content_sum, status->content_sum);
    dc_text_set(&f->message, status->content ? status->content->left_out : "");
    if (f->state != DC_FILL_SUCCEEDED)
        dc_claims_metrics_fill(c->metrics, "OK");
    (void)snprintf(f->format, sizeof f->format, "%s", status->format);
    f->state = DC_FILL_SUCCEEDED;
}

void dc_fill_on_status(struct dc_claims *c, struct dc_entry *e,
                       const Decant__V1alpha1__FillStatus *status)
{
    struct dc_fill_findings *f = &e->fill;

    if (status->generation != f->generation ||
        strcmp(status->fill_id, f->temporary_pvc_uid) != 0)
        return; /* The report belongs to an earlier attempt. */
    /* The agent knows the fill, even if its initial list lacked it. */
    f->subscription.is_unreported = false;
    if (f->state == DC_FILL_CANCELLED || status->change < f->change)
        return;
    f->change = status->change;
    count_progress(c, f, status);
    f->contact_failures = 0;
    f->total_bytes = status->image_bytes;
    f->durable_bytes = status->durable_bytes;
    f->total_files = status->total_files;
    f->written_files = status->written_files;
    f->unverified_files = status->unverified_files;
    f->served_bytes = status->total_bytes;
    f->pulled_bytes = status->pulled_bytes;
    f->verified_bytes = status->verified_bytes;
    f->listed_files = status->listed_files;
    store_upload_state(f, status->upload);
    dc_text_set(&f->download_waits, status->download_waits);
    f->waits_for = (enum dc_fill_wait)status->waits_for; /* Both enums have the same values. */
    dc_fill_store_checkpoint(f, status->checkpoint);
    measure_rate(f, dc_clock_ms());
    if (f->download_waits) /* No report may follow for a long time. */
        reset_rate(f);
    if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED) {
        store_success(c, e, status);
    } else if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED) {
        if (f->state != DC_FILL_FAILED) {
            store_failure(f, status->error);
            dc_claims_metrics_fill(c->metrics, f->reason);
        }
        if (status->starts_over)
            dc_fill_drop_checkpoint(f);
        f->state = DC_FILL_FAILED;
        reset_rate(f);
    } else {
        f->state = DC_FILL_RUNNING;
    }
    dc_wake_claim(c, e->uid);
}

static bool is_connection_error(enum dc_err_kind kind)
{
    return kind == DC_REMOTE || kind == DC_UNAVAILABLE || kind == DC_TIMEOUT ||
           kind == DC_CANCELLED;
}

void dc_fill_record_error(struct dc_entry *e, const struct dc_err *err)
{
    struct dc_fill_findings *f = &e->fill;

    f->at_ms = dc_clock_ms();
    reset_rate(f);
    dc_text_set(&f->message, err->msg);
    if (is_connection_error(err->kind)) {
        f->state = DC_FILL_UNKNOWN;
        f->contact_failures++;
        return;
    }
    f->state = DC_FILL_FAILED;
    f->retryable = dc_call_error_is_transient(err->kind);
    f->cause = dc_get_error_details(err);
    if (f->retryable)
        f->cause.remedy = DC_REMEDY_RETRY;
    (void)snprintf(f->reason, sizeof f->reason, "%s", dc_err_reason(err->kind));
}

/* Marks a running fill as failed, because its agent has restarted and forgotten it. */
static void record_agent_restart(struct dc_claims *c, struct dc_entry *e)
{
    struct dc_fill_findings *f = &e->fill;

    if (f->state != DC_FILL_RUNNING)
        return;
    f->state = DC_FILL_FAILED;
    f->retryable = true;
    f->cause = (struct dc_cause){0};
    f->at_ms = dc_clock_ms();
    reset_rate(f);
    (void)snprintf(f->reason, sizeof f->reason, "AgentRestarted");
    dc_text_set(&f->message, "the decant-node agent was restarted during the transfer, "
                             "which resumes where it stopped");
    dc_wake_claim(c, e->uid);
}

/* --- Streams --- */

static const struct dc_err stream_ended = {.kind = DC_UNAVAILABLE,
                                           .msg = "the agent closed the status stream"};

static struct dc_entry *get_entry(struct dc_job_subscription *job)
{
    return dc_container_of(job, struct dc_entry, fill.subscription);
}

void dc_fill_stream_leave(struct dc_entry *e)
{
    dc_job_stream_leave(&e->fill.subscription);
}

/* Handles a fill that its agent no longer knows. */
static void forget_fill(struct dc_claims *c, struct dc_entry *e)
{
    dc_fill_stream_leave(e);
    record_agent_restart(c, e);
}

static struct dc_entry *find_entry(struct dc_claims *c, const struct dc_job_stream *s,
                                   const char *fill_id)
{
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    struct dc_entry *e = dc_find_claim(
        c, dc_json_label(dc_view_by_uid(&view, DC_KUBE_PVC, fill_id), DC_LABEL_CLAIM_UID));

    /*
     * Check the stream too: the agent that serves the source of a copy reports the same fill
     * ID.
     */
    if (!e || e->fill.subscription.stream != s)
        return NULL;
    return strcmp(e->fill.temporary_pvc_uid, fill_id) == 0 ? e : NULL;
}

static void store_statuses(struct dc_claims *c, const struct dc_job_stream *s,
                           Decant__V1alpha1__FillStatus *const *fills, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct dc_entry *e = find_entry(c, s, fills[i]->fill_id);

        if (!e)
            continue;
        e->fill.subscription.is_unreported = false;
        dc_fill_on_status(c, e, fills[i]);
        if (e->fill.state != DC_FILL_RUNNING && !e->fill.starting)
            dc_fill_stream_leave(e);
    }
}

/*
 * After a complete list, fails the running fills that the agent did not mention. Fills that are
 * still starting are skipped, because the list may be older than their StartFill.
 */
static void fail_unreported_fills(struct dc_claims *c, const struct dc_job_stream *s)
{
    for (struct dc_job_subscription *job = dc_job_stream_first(s), *next; job; job = next) {
        struct dc_entry *e = get_entry(job);

        next = LIST_NEXT(job, link);
        if (job->is_unreported && e->fill.state == DC_FILL_RUNNING)
            forget_fill(c, e);
    }
}

static void on_update(void *claims, const struct dc_job_stream *s,
                      const Decant__V1alpha1__FillsUpdate *u)
{
    store_statuses(claims, s, u->fills, u->n_fills);
    for (size_t i = 0; i < u->n_gone; i++) {
        struct dc_entry *e = find_entry(claims, s, u->gone[i]->fill_id);

        if (e && u->gone[i]->generation >= e->fill.generation)
            forget_fill(claims, e);
    }
    if (u->complete)
        fail_unreported_fills(claims, s);
}

static void on_stream_lost(void *claims, struct dc_job_subscription *job,
                           const struct dc_err *err)
{
    struct dc_entry *e = get_entry(job);

    if (e->fill.state != DC_FILL_RUNNING)
        return;
    dc_fill_record_error(e, err->kind == DC_OK ? &stream_ended : err);
    dc_wake_claim(claims, e->uid);
}

/* --- For the reconciler --- */

void dc_fill_streams_init(struct dc_claims *c)
{
    c->fill_streams = (struct dc_job_streams){.loop = dc_work_runtime(c->work)->loop,
                                              .agents = c->agents,
                                              .updated = on_update,
                                              .lost = on_stream_lost,
                                              .arg = c};
}

void dc_fill_stream_join(struct dc_claims *c, struct dc_entry *e,
                         const struct dc_agent_pod *pod)
{
    const struct dc_agent_endpoint to = dc_agent_endpoint_of(dc_work_runtime(c->work), pod);

    dc_job_stream_join(&c->fill_streams, &e->fill.subscription, &to);
}

void dc_fill_stream_open(struct dc_entry *e)
{
    dc_job_stream_open(&e->fill.subscription);
}

void dc_fill_begin(struct dc_entry *e, const char *temporary_pvc_uid, int64_t generation)
{
    struct dc_fill_findings *f = &e->fill;

    if (strcmp(f->temporary_pvc_uid, temporary_pvc_uid) == 0 && f->generation == generation)
        return;
    dc_fill_stream_leave(e);
    dc_fill_reset_for_retry(f, temporary_pvc_uid, generation);
    f->begun_ms = dc_clock_ms();
}

void dc_fill_handle_start_result(struct dc_entry *e, const struct dc_err *err)
{
    struct dc_fill_findings *f = &e->fill;

    f->starting = false;
    if (err->kind != DC_OK)
        dc_fill_record_error(e, err);
    else if (f->state == DC_FILL_RUNNING && !f->subscription.stream)
        dc_fill_record_error(e, &stream_ended);
    if (f->state != DC_FILL_RUNNING)
        dc_fill_stream_leave(e);
}
