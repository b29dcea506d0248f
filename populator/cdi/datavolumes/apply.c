// SPDX-License-Identifier: Apache-2.0
/* datavolumes/apply.c - see apply.h. */
#include "datavolumes/apply.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "decant/log.h"
#include "kube/patch.h"
#include "profiles/profiles.h"

static void retry_later(struct dc_dv_entry *e)
{
    dc_work_loop_retry(&e->control->work, &e->item);
}

/* Start a request, which borrows body; without one, memory was short. */
static bool start_request(struct dc_dv_entry *e, struct dc_kube_request *request, json_t *body,
                          dc_kube_done_fn *done)
{
    dc_autojson json_t *owned = body;
    struct dc_err err = {0};

    request->body = owned;
    if (!owned && request->verb != DC_KUBE_DELETE)
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "DataVolume %s", e->uid);
    else if (dc_kube_start(e->control->runtime->kube, request, done, e, &e->call, &err) == 0)
        return true;
    dc_log_err(DC_LOG_ERROR, "datavolumes", "a DataVolume is tried again later", &err, NULL);
    retry_later(e);
    return false;
}

static void log_failure(const struct dc_dv_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "datavolumes", "a DataVolume is tried again later", err,
               (const struct dc_field[]){{"datavolume", e->uid}, {NULL, NULL}});
}

/* --- The status --- */

static void on_status(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_dv_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE) {
        json_decref(e->status);
        e->status = json_incref(json_object_get(reply->body, "status"));
        e->reported = true;
        dc_queue_progress(&e->control->work.queue, &e->item);
    } else if (reply->answer == DC_KUBE_NOT_FOUND) {
        dc_work_loop_await(&e->control->work, &e->item);
    } else {
        log_failure(e, &reply->err);
        retry_later(e);
    }
}

bool dc_dv_apply_status(struct dc_dv_control *c, struct dc_dv_entry *e,
                        const struct dc_dv_observation *s, const struct dc_dv_plan *plan)
{
    const json_t *watched = json_object_get(s->dv, "status"), *previous;
    char now[DC_RFC3339_SIZE];
    json_t *status;

    (void)c;
    if (e->status && watched && json_equal(e->status, watched)) {
        json_decref(e->status);
        e->status = NULL;
    }
    previous = e->status ? e->status : watched;
    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    status = dc_dv_status_make(&s->observed, plan, previous, now);
    if (status && previous && json_equal(status, previous)) {
        json_decref(status);
        return false;
    }
    struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_DATAVOLUME, dc_json_str(s->dv, "metadata.namespace"),
                dc_json_str(s->dv, "metadata.name"), "status"},
    };
    /* The UID holds the patch back from another DataVolume of that name. */
    (void)start_request(e, &request,
                        json_pack("{s{ss} so}", "metadata", "uid", e->uid, "status", status),
                        on_status);
    return true;
}

/* --- Source and claim --- */

static void note_refusal(struct dc_dv_entry *e, const struct dc_kube_reply *reply)
{
    /* The quota plugin has no reason of its own (apiserver, plugin/resourcequota). */
    bool quota = strstr(reply->err.msg, "exceeded quota") != NULL;

    if (reply->answer != DC_KUBE_DENIED && reply->answer != DC_KUBE_INVALID)
        return;
    e->refusal = quota ? DC_DV_QUOTA : DC_DV_INVALID;
    (void)snprintf(e->refused, sizeof e->refused, "%s", reply->err.msg);
}

/* What exists already is on its way through the watch, which tells whose it is. */
static void on_done(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_dv_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS ||
        reply->answer == DC_KUBE_NOT_FOUND || reply->answer == DC_KUBE_CONFLICT) {
        e->refusal = DC_DV_ACCEPTED;
        e->refused[0] = '\0';
        dc_work_loop_await(&e->control->work, &e->item);
        return;
    }
    note_refusal(e, reply);
    log_failure(e, &reply->err);
    retry_later(e);
}

static json_t *make_adoption(const json_t *dv, const json_t *claim)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    struct dc_err ignored = {0};
    json_t *body = NULL;

    dc_kube_patch_test_identity(&p, claim, true);
    if (dc_json_at(claim, "metadata.ownerReferences"))
        dc_kube_patch_add(&p, dc_dv_owner_make(dv), "metadata", "ownerReferences", "-");
    else
        dc_kube_patch_add(&p, json_pack("[o]", dc_dv_owner_make(dv)), "metadata",
                          "ownerReferences");
    (void)dc_kube_patch_take(&p, &body, &ignored);
    return body;
}

/* The other ways of a StorageProfile are what a Clone does in any case, if the driver can. */
static void set_strategy(json_t *source, const struct dc_dv_observation *s)
{
    const char *strategy =
        dc_profile_strategy(s->defaults.storage.class, s->defaults.storage.profile);

    if (s->observed.source == DC_DV_CLONE && strategy && strcmp(strategy, "copy") == 0)
        (void)dc_json_put(json_object_get(source, "spec"), "strategy", json_string("copy"));
}

void dc_dv_apply_action(struct dc_dv_control *c, struct dc_dv_entry *e,
                        const struct dc_dv_observation *s, const struct dc_dv_plan *plan)
{
    const char *ns = dc_json_str(s->dv, "metadata.namespace");
    enum dc_kube_kind kind = dc_dv_source_kind(s->observed.source);
    enum dc_dv_action action = plan->action;
    char name[DC_DV_SOURCE_NAME_SIZE];
    struct dc_kube_request request = {0};
    json_t *body = NULL;

    (void)c;
    if (action == DC_DV_RETRY) {
        e->retries = plan->restarts + 1;
        e->failed_since_ms = 0;
        if (!s->claim) /* only the Import was looked at: a new one will be */
            action = DC_DV_DELETE_SOURCE;
    }
    switch (action) {
    case DC_DV_CREATE_SOURCE:
        request =
            (struct dc_kube_request){.verb = DC_KUBE_CREATE, .ref = {kind, ns, NULL, NULL}};
        body = dc_dv_source_make(s->dv, &s->origin);
        set_strategy(body, s);
        break;
    case DC_DV_CREATE_CLAIM:
        request = (struct dc_kube_request){.verb = DC_KUBE_CREATE,
                                           .ref = {DC_KUBE_PVC, ns, NULL, NULL}};
        body = dc_dv_claim_make(s->dv, &s->defaults);
        break;
    case DC_DV_ADD_FINALIZER:
        request =
            (struct dc_kube_request){.verb = DC_KUBE_MERGE_PATCH,
                                     .ref = {DC_KUBE_DATAVOLUME, ns, s->observed.name, NULL}};
        body = dc_dv_hold_make(s->dv);
        break;
    case DC_DV_ADOPT_CLAIM:
        request = (struct dc_kube_request){.verb = DC_KUBE_JSON_PATCH,
                                           .ref = {DC_KUBE_PVC, ns, s->observed.name, NULL}};
        body = make_adoption(s->dv, s->claim);
        break;
    case DC_DV_RETRY:
        request = (struct dc_kube_request){.verb = DC_KUBE_MERGE_PATCH,
                                           .ref = {DC_KUBE_PVC, ns, s->observed.name, NULL}};
        body = dc_dv_retry_make(s->claim, e->retries);
        break;
    case DC_DV_ANNOTATE:
        request =
            (struct dc_kube_request){.verb = DC_KUBE_MERGE_PATCH,
                                     .ref = {DC_KUBE_DATAVOLUME, ns, s->observed.name, NULL}};
        body = json_pack("{s{ss so* so*}}", "metadata", "uid", e->uid, "annotations",
                         dc_dv_notes_make(s->dv, s->claim, s->clone_type), "labels",
                         dc_dv_labels_make(s->dv, s->claim, s->cloned));
        break;
    case DC_DV_DELETE_SOURCE:
        request = (struct dc_kube_request){
            .verb = DC_KUBE_DELETE, .ref = {kind, ns, dc_dv_source_name(s->dv, name), NULL}};
        break;
    case DC_DV_REST:
    case DC_DV_LOOK_AGAIN:
        return;
    }
    (void)start_request(e, &request, body, on_done);
}
