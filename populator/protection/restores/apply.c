// SPDX-License-Identifier: Apache-2.0
/* restores/apply.c - see apply.h. */
#include "restores/apply.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "decant/log.h"
#include "kube/patch.h"
#include "kube/status.h"
#include "restores/objects.h"
#include "restores/requests.h"

#define REASON_SIZE 64

static void send_event(const struct dc_wr_entry *e, enum dc_kube_event_type type,
                       const char *reason, const char *message)
{
    const json_t *restore = dc_kube_cache_by_uid(e->control->restores, e->base.uid);
    struct dc_err ignored = {0};

    if (restore)
        (void)dc_kube_event(e->control->runtime->events, restore, type, reason, message,
                            &ignored);
}

void dc_wr_retry_later(struct dc_wr_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "restores", "a WorkloadRestore is tried again later", err,
               (const struct dc_field[]){{"restore", e->base.uid}, {NULL, NULL}});
    send_event(e, DC_KUBE_WARNING, "RequestFailed", err->msg);
    dc_work_loop_retry(&e->control->work, &e->base.item);
}

/* --- The status --- */

/* What has changed is reported when it is written. */
static void report_change(const struct dc_wr_entry *e, const json_t *before,
                          const json_t *status)
{
    const json_t *was = dc_json_find(json_object_get(before, "conditions"), "type", "Complete");
    const json_t *is = dc_json_find(json_object_get(status, "conditions"), "type", "Complete");
    const char *reason = dc_json_text_or_empty(is, "reason");
    const char *message = dc_json_text_or_empty(is, "message");
    const char *phase = dc_json_text_or_empty(status, "phase");
    bool failed = dc_wr_phase_of(phase) == DC_WR_FAILED;
    char prefixed[REASON_SIZE];

    if (json_object_get(status, "claimsNotRestored") &&
        !json_object_get(before, "claimsNotRestored"))
        send_event(e, DC_KUBE_WARNING, "ClaimsNotRestored",
                   "the workload has claims that are not in the snapshot, and stay as they "
                   "are; see status.claimsNotRestored");
    if (dc_json_text_is(was, "reason", reason) && dc_json_text_is(before, "phase", phase))
        return;
    (void)snprintf(prefixed, sizeof prefixed, "Restore%s", reason);
    send_event(e, failed ? DC_KUBE_WARNING : DC_KUBE_NORMAL, failed ? reason : prefixed,
               message);
    if (dc_wr_phase_of(phase) != DC_WR_IN_PROGRESS)
        dc_series_add(dc_series_of(e->control->finished, failed ? "failed" : "succeeded"), 1);
}

static void on_written(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_wr_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE && e->written)
        report_change(e, dc_json_at(e->found, "restore.status"), e->written);
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT)
        dc_work_loop_await(&e->control->work, &e->base.item);
    else
        dc_wr_retry_later(e, &reply->err);
}

/* The restore itself: its status, or its finalizers. */
static void patch_restore(struct dc_wr_entry *e, const json_t *restore, const char *subresource,
                          struct dc_kube_patch *p)
{
    dc_autojson json_t *body = NULL;
    struct dc_err err = {0};

    if (dc_kube_patch_take(p, &body, &err) != 0) {
        dc_wr_retry_later(e, &err);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {DC_KUBE_WORKLOADRESTORE, dc_json_str(restore, "metadata.namespace"),
                dc_json_str(restore, "metadata.name"), subresource},
        .body = body,
    };
    if (dc_kube_start(e->control->runtime->kube, &request, on_written, e, &e->base.call,
                      &err) != 0)
        dc_wr_retry_later(e, &err);
}

bool dc_wr_apply_status(struct dc_wr_entry *e, const json_t *restore, json_t *status)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    const json_t *before = json_object_get(restore, "status");
    dc_autojson json_t *owned = status;

    if (owned && json_equal(owned, before))
        return false;
    json_decref(e->written);
    e->written = json_incref(owned);
    /* Only on what it was made from: `replacing` must not be forgotten. */
    dc_kube_patch_test_identity(&p, restore, true);
    dc_kube_patch_add(&p, dc_steal(owned), "status");
    patch_restore(e, restore, "status", &p);
    return true;
}

/* --- Requests --- */

/* Whether to look again is all that it takes. NOT_FOUND without a name: the kind is not installed. */
static bool is_overtaken(const struct dc_batch_reply *reply)
{
    return reply->answer == DC_KUBE_EXISTS || reply->answer == DC_KUBE_CONFLICT ||
           (reply->answer == DC_KUBE_NOT_FOUND && dc_json_str(reply->body, "details.name"));
}

/* A quota answers 403 without causes, which an admission policy gives. */
static bool is_accepted(const struct dc_wr_entry *e, const struct dc_batch_reply *reply,
                        bool surplus)
{
    if (reply->answer == DC_KUBE_DENIED)
        return surplus && !dc_kube_status_wants_role(reply->body) &&
               !dc_json_at(reply->body, "details.causes");
    return reply->answer == DC_KUBE_DONE ||
           (reply->answer == DC_KUBE_EXISTS && e->action == DC_WR_TRY);
}

/* For the status. The log has the whole text. */
static void note_refusal(struct dc_wr_memory *m, const struct dc_batch_reply *reply)
{
    if (reply->answer == DC_KUBE_INVALID)
        m->verdict = DC_WR_INVALID;
    else if (reply->answer == DC_KUBE_DENIED || reply->answer == DC_KUBE_NOT_FOUND)
        m->verdict = DC_WR_DENIED;
    if (reply->answer == DC_KUBE_DENIED && dc_kube_status_wants_role(reply->body))
        (void)snprintf(
            m->refusal, sizeof m->refusal,
            "Decant may not do that in this namespace; allow it with \"kubectl create "
            "rolebinding decant-restores --clusterrole=decant-restores "
            "--serviceaccount=decant-system:decant-controller\"");
    else
        (void)snprintf(m->refusal, sizeof m->refusal, "latest error: %s", reply->err.msg);
}

static void note_success(struct dc_wr_entry *e)
{
    if (e->action == DC_WR_TRY) {
        e->memory.verdict = DC_WR_PASSED;
    } else if (e->action == DC_WR_STOP) {
        e->memory.stops++;
        e->stopped_ms = dc_clock_ms();
    } else if (e->action == DC_WR_UPDATE_WORKLOAD || e->action == DC_WR_CREATE_WORKLOAD) {
        e->memory.updated = true;
    }
}

static void on_done(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_wr_entry *e = arg;
    struct dc_err failed = {0};
    bool done = true;

    e->memory.refusal[0] = '\0';
    e->memory.verdict = DC_WR_UNTRIED;
    for (size_t i = 0; i < n && e->memory.verdict != DC_WR_INVALID; i++) {
        if (is_accepted(e, &replies[i], n - i <= e->n_surplus))
            continue;
        done = false;
        if (!is_overtaken(&replies[i])) {
            failed = replies[i].err;
            note_refusal(&e->memory, &replies[i]);
        }
    }
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (failed.kind != DC_OK) {
        dc_wr_retry_later(e, &failed);
    } else if (!done) {
        dc_work_loop_await(&e->control->work, &e->base.item);
    } else {
        note_success(e);
        dc_queue_progress(&e->control->work.queue, &e->base.item);
    }
}

static void send_requests(struct dc_wr_entry *e, const struct dc_wr_observation *s,
                          const struct dc_wr_plan *plan)
{
    DC_AUTO(dc_wr_requests_done) struct dc_wr_requests r;
    struct dc_err err = {0};

    dc_wr_requests_init(&r, s, plan);
    e->action = plan->action;
    e->n_surplus = r.n_surplus;
    if (r.n == 0)
        dc_work_loop_await(&e->control->work, &e->base.item);
    else if (dc_batch_start(e->control->runtime->kube, r.all, r.n, on_done, e, &e->batch,
                            &err) != 0)
        dc_wr_retry_later(e, &err);
}

static void patch_finalizer(struct dc_wr_entry *e, const json_t *restore, bool add)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    json_decref(e->written);
    e->written = NULL;
    if (add)
        (void)dc_kube_patch_finalizer_add(&p, restore, DC_WR_FINALIZER);
    else
        (void)dc_kube_patch_finalizer_remove(&p, restore, DC_WR_FINALIZER);
    patch_restore(e, restore, NULL, &p);
}

void dc_wr_apply_action(struct dc_wr_entry *e, const struct dc_wr_observation *s,
                        const struct dc_wr_plan *plan)
{
    if (plan->action == DC_WR_HOLD || plan->action == DC_WR_RELEASE)
        patch_finalizer(e, s->restore, plan->action == DC_WR_HOLD);
    else
        send_requests(e, s, plan);
}
