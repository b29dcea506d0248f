// SPDX-License-Identifier: Apache-2.0
/* restores/apply.c - see apply.h. */
#include "restores/apply.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "decant/log.h"
#include "kube/patch.h"
#include "kube/status.h"
#include "restores/begin.h"
#include "restores/machine.h"
#include "restores/objects.h"
#include "restores/revisions.h"

/* A copy is two objects, and an old claim may have an owner. */
#define REQUESTS (2 * DC_WS_VOLUMES)

void dc_wr_retry_later(struct dc_wr_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "restores", "a WorkloadRestore is tried again later", err,
               (const struct dc_field[]){{"restore", e->base.uid}, {NULL, NULL}});
    dc_work_loop_retry(&e->control->work, &e->base.item);
}

/* --- The status --- */

/* What has changed is told when it is written. */
static void note_event(struct dc_wr_entry *e, const json_t *before, const json_t *status)
{
    const json_t *was = dc_json_find(json_object_get(before, "conditions"), "type", "Complete");
    const json_t *is = dc_json_find(json_object_get(status, "conditions"), "type", "Complete");
    const char *reason = dc_json_text_or_empty(is, "reason");

    e->event[0] = '\0';
    if (dc_json_text_is(was, "reason", reason))
        return;
    e->event_warns = dc_json_text_is(status, "phase", "Failed");
    (void)snprintf(e->event, sizeof e->event, "%s%s", e->event_warns ? "" : "Restore", reason);
    (void)snprintf(e->event_text, sizeof e->event_text, "%s",
                   dc_json_text_or_empty(is, "message"));
}

static void tell_event(struct dc_wr_entry *e)
{
    const json_t *restore = dc_kube_cache_by_uid(e->control->restores, e->base.uid);
    struct dc_err ignored = {0};

    if (!restore || !e->event[0])
        return;
    (void)dc_kube_event(e->control->runtime->events, restore,
                        e->event_warns ? DC_KUBE_WARNING : DC_KUBE_NORMAL, e->event,
                        e->event_text, &ignored);
    if (e->event_warns || strcmp(e->event, "RestoreComplete") == 0)
        dc_series_add(
            dc_series_of(e->control->finished, e->event_warns ? "failed" : "succeeded"), 1);
    e->event[0] = '\0';
}

static void on_written(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_wr_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE)
        tell_event(e);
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
    note_event(e, before, owned);
    /* Only on what it was made from: `replacing` must not be forgotten. */
    dc_kube_patch_test_identity(&p, restore, true);
    dc_kube_patch_add(&p, dc_steal(owned), "status");
    patch_restore(e, restore, "status", &p);
    return true;
}

/* --- Requests --- */

struct requests {
    struct dc_kube_request all[REQUESTS];
    json_t *bodies; /* owns them */
    size_t n;
};

static void add_request(struct requests *r, enum dc_kube_verb verb, struct dc_kube_ref ref,
                        json_t *body)
{
    assert(r->n < REQUESTS);
    (void)json_array_append_new(r->bodies, body); /* NULL: there is none */
    r->all[r->n++] = (struct dc_kube_request){.verb = verb, .ref = ref, .body = body};
}

static void add_delete(struct requests *r, enum dc_kube_kind kind, const json_t *object)
{
    add_request(r, DC_KUBE_DELETE,
                (struct dc_kube_ref){kind, dc_json_str(object, "metadata.namespace"),
                                     dc_json_str(object, "metadata.name"), NULL},
                NULL);
    r->all[r->n - 1].uid = dc_json_str(object, "metadata.uid");
}

static void add_pv_patch(struct requests *r, const json_t *pv, json_t *body)
{
    add_request(r, DC_KUBE_JSON_PATCH,
                (struct dc_kube_ref){DC_KUBE_PV, NULL, dc_json_str(pv, "metadata.name"), NULL},
                body);
}

/*
 * A DataVolume would fill the claim again. Should it do so before it is told not to, that claim is another old one, and is
 * deleted in its turn.
 */
static void add_delete_claim(struct requests *r, const json_t *claim)
{
    const char *ns = dc_json_text_or_empty(claim, "metadata.namespace");
    const json_t *owner =
        dc_json_find(dc_json_at(claim, "metadata.ownerReferences"), "kind", "DataVolume");

    if (owner)
        add_request(
            r, DC_KUBE_MERGE_PATCH,
            (struct dc_kube_ref){DC_KUBE_DATAVOLUME, ns, dc_json_str(owner, "name"), NULL},
            dc_wr_data_volume_patch(claim));
    add_delete(r, DC_KUBE_PVC, claim);
}

/* What one volume needs for its step. */
static void add_step(struct requests *r, const struct dc_wr_observation *s, size_t i,
                     enum dc_wr_step step)
{
    const char *ns = dc_json_text_or_empty(s->restore, "metadata.namespace");
    const json_t *volume = json_array_get(dc_json_at(s->restore, "status.volumes"), i);
    const struct dc_kube_ref claims = {DC_KUBE_PVC, ns, NULL, NULL};

    if (step == DC_WR_COPY) {
        add_request(r, DC_KUBE_CREATE, (struct dc_kube_ref){DC_KUBE_CLONE, ns, NULL, NULL},
                    dc_wr_clone_make(s->restore, volume));
        add_request(r, DC_KUBE_CREATE, claims, dc_wr_copy_make(s->restore, volume));
    } else if (step == DC_WR_KEEP) {
        add_pv_patch(r, s->pvs[i], dc_wr_volume_policy_patch(s->pvs[i], "Retain"));
    } else if (step == DC_WR_DELETE_OLD) {
        add_delete_claim(r, s->claims[i]);
    } else if (step == DC_WR_DELETE_COPY) {
        add_delete(r, DC_KUBE_PVC, s->copies[i]);
    } else if (step == DC_WR_RESERVE) {
        add_pv_patch(r, s->pvs[i], dc_wr_volume_reserve_patch(s->restore, volume, s->pvs[i]));
    } else if (step == DC_WR_CREATE) {
        add_request(r, DC_KUBE_CREATE, claims, dc_wr_claim_make(s->restore, volume));
    } else if (step == DC_WR_SETTLE) {
        add_pv_patch(r, s->pvs[i],
                     dc_wr_volume_policy_patch(s->pvs[i],
                                               dc_json_text_or_empty(volume, "reclaimPolicy")));
    }
}

/* A restore that is given up settles volumes that are not restored. */
static void add_steps(struct requests *r, const struct dc_wr_observation *s,
                      const struct dc_wr_plan *plan)
{
    for (size_t i = 0; i < s->observed.n_volumes; i++) {
        const struct dc_wr_volume *v = &s->volumes[i];
        bool settles = plan->step == DC_WR_SETTLE && v->noted && s->pvs[i] &&
                       !v->volume.settled && !s->observed.replacing;

        if (settles || dc_wr_next_step(v, s->observed.replacing) == plan->step)
            add_step(r, s, i, plan->step);
    }
}

/* Whether it runs, or what it is. */
static json_t *make_machine_patch(const struct dc_wr_observation *s, enum dc_wr_action action)
{
    if (action == DC_WR_UPDATE_WORKLOAD)
        return dc_wr_machine_define_patch(s->workload,
                                          dc_json_at(s->restore, "status.workload"));
    return dc_wr_machine_run_patch(
        s->workload, action == DC_WR_STOP
                         ? DC_WR_HALTED
                         : dc_json_text_or_empty(s->restore, "status.runStrategy"));
}

static void add_workload_request(struct requests *r, const struct dc_wr_observation *s,
                                 enum dc_wr_action action)
{
    const char *ns = dc_json_text_or_empty(s->restore, "metadata.namespace");
    const char *name = dc_json_text_or_empty(s->restore, "spec.target.name");
    enum dc_kube_kind kind = DC_KUBE_PVC;

    (void)dc_wr_workload_kind(s->restore, &kind);
    if (action == DC_WR_CREATE_WORKLOAD)
        add_request(r, DC_KUBE_CREATE, (struct dc_kube_ref){kind, ns, NULL, NULL},
                    dc_wr_workload_make(s->restore));
    else if (kind == DC_KUBE_VIRTUALMACHINE)
        add_request(r, DC_KUBE_JSON_PATCH, (struct dc_kube_ref){kind, ns, name, NULL},
                    make_machine_patch(s, action));
    else if (action == DC_WR_UPDATE_WORKLOAD)
        add_request(r, DC_KUBE_JSON_PATCH, (struct dc_kube_ref){kind, ns, name, NULL},
                    dc_wr_template_patch(s->restore, s->workload));
    else
        add_request(r, DC_KUBE_MERGE_PATCH, (struct dc_kube_ref){kind, ns, name, "scale"},
                    dc_wr_scale_patch(action == DC_WR_STOP ? 0 : s->observed.wanted));
}

static void add_revision_requests(struct requests *r, const struct dc_wr_observation *s,
                                  enum dc_wr_action action)
{
    const char *ns = dc_json_text_or_empty(s->restore, "metadata.namespace");
    const json_t *revision;
    size_t i;

    json_array_foreach (dc_json_at(s->restore, "status.revisions"), i, revision) {
        if (action == DC_WR_CREATE_REVISIONS)
            add_request(r, DC_KUBE_CREATE,
                        (struct dc_kube_ref){DC_KUBE_REVISION, ns, NULL, NULL},
                        dc_wr_revision_make(revision));
        else
            add_request(
                r, DC_KUBE_MERGE_PATCH,
                (struct dc_kube_ref){DC_KUBE_REVISION, ns, dc_json_str(revision, "name"), NULL},
                dc_wr_revision_owner_patch(s->workload));
    }
}

/* For the status. The log has the whole text. */
static void note_refusal(struct dc_wr_entry *e, const struct dc_batch_reply *reply)
{
    if (reply->answer == DC_KUBE_DENIED && dc_kube_status_wants_role(reply->body))
        (void)snprintf(e->refusal, sizeof e->refusal,
                       "Decant may not do that in this namespace. To allow it: kubectl create "
                       "rolebinding decant-restores --clusterrole=decant-restores "
                       "--serviceaccount=decant-system:decant-controller");
    else
        (void)snprintf(e->refusal, sizeof e->refusal, "latest error: %s", reply->err.msg);
}

static void on_done(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_wr_entry *e = arg;
    struct dc_err failed = {0};
    bool done = true;

    e->refusal[0] = '\0';
    for (size_t i = 0; i < n; i++) {
        done = done && replies[i].answer == DC_KUBE_DONE;
        if (replies[i].answer != DC_KUBE_DONE && replies[i].answer != DC_KUBE_EXISTS &&
            replies[i].answer != DC_KUBE_NOT_FOUND && replies[i].answer != DC_KUBE_CONFLICT) {
            failed = replies[i].err;
            note_refusal(e, &replies[i]);
        }
    }
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (failed.kind != DC_OK) {
        dc_wr_retry_later(e, &failed);
        return;
    }
    e->updated = e->updated || (e->updating && done);
    dc_queue_progress(&e->control->work.queue, &e->base.item);
}

static void send_requests(struct dc_wr_entry *e, const struct requests *r)
{
    struct dc_err err = {0};

    if (r->n == 0)
        dc_work_loop_await(&e->control->work, &e->base.item);
    else if (dc_batch_start(e->control->runtime->kube, r->all, r->n, on_done, e, &e->batch,
                            &err) != 0)
        dc_wr_retry_later(e, &err);
}

static void patch_finalizer(struct dc_wr_entry *e, const json_t *restore, bool add)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    if (add)
        (void)dc_kube_patch_finalizer_add(&p, restore, DC_WR_FINALIZER);
    else
        (void)dc_kube_patch_finalizer_remove(&p, restore, DC_WR_FINALIZER);
    patch_restore(e, restore, NULL, &p);
}

void dc_wr_apply_action(struct dc_wr_entry *e, const struct dc_wr_observation *s,
                        const struct dc_wr_plan *plan)
{
    dc_autojson json_t *bodies = json_array();
    struct requests r = {.bodies = bodies};

    e->updating = plan->action == DC_WR_UPDATE_WORKLOAD;
    switch (plan->action) {
    case DC_WR_HOLD:
    case DC_WR_RELEASE:
        patch_finalizer(e, s->restore, plan->action == DC_WR_HOLD);
        return;
    case DC_WR_STEP:
        add_steps(&r, s, plan);
        break;
    case DC_WR_DISCARD:
        for (size_t i = 0; i < s->observed.n_volumes; i++)
            if (s->copies[i] && !s->volumes[i].copy.deleting)
                add_delete(&r, DC_KUBE_PVC, s->copies[i]);
        break;
    case DC_WR_STOP:
    case DC_WR_START:
    case DC_WR_CREATE_WORKLOAD:
    case DC_WR_UPDATE_WORKLOAD:
        add_workload_request(&r, s, plan->action);
        break;
    case DC_WR_CREATE_REVISIONS:
    case DC_WR_OWN_REVISIONS:
        add_revision_requests(&r, s, plan->action);
        break;
    case DC_WR_REST:
    case DC_WR_BEGIN:
        break;
    }
    send_requests(e, &r);
}
