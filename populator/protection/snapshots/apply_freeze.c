// SPDX-License-Identifier: Apache-2.0
/* snapshots/apply_freeze.c - see apply_freeze.h. */
#include "snapshots/apply_freeze.h"

#include "kube/patch.h"
#include "snapshots/apply.h"
#include "snapshots/objects.h"
#include "snapshots/plan.h"

/* --- The finalizer --- */

static void on_patched(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT)
        dc_ws_await_watch(e);
    else
        dc_ws_retry_later(e, &reply->err);
}

static void patch_finalizer(struct dc_ws_entry *e, const json_t *snapshot, bool add)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    dc_autojson json_t *body = NULL;
    struct dc_err err = {0};

    if (add)
        (void)dc_kube_patch_finalizer_add(&p, snapshot, DC_WS_FINALIZER);
    else
        (void)dc_kube_patch_finalizer_remove(&p, snapshot, DC_WS_FINALIZER);
    if (dc_kube_patch_take(&p, &body, &err) != 0) {
        dc_ws_retry_later(e, &err);
        return;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, dc_json_str(snapshot, "metadata.namespace"),
                dc_json_str(snapshot, "metadata.name"), NULL},
        .body = body,
    };
    if (dc_kube_start(e->control->runtime->kube, &request, on_patched, e, &e->base.call,
                      &err) != 0)
        dc_ws_retry_later(e, &err);
}

/* --- Hooks --- */

int dc_ws_follow_hooks(struct dc_ws_entry *e, struct dc_ws_observation *s, struct dc_err *err)
{
    struct dc_ws_freeze *f = &s->observed.freeze;

    if (!e->runs && (f->frozen || dc_json_at(s->snapshot, "status.pendingThaws")) &&
        dc_ws_runs_new(&e->control->runner, s->snapshot, &e->runs, err) != 0)
        return -1;
    if (e->runs)
        dc_ws_runs_follow(e->runs, s->snapshot, dc_ws_is_freeze_unknown(&s->observed));
    dc_ws_runs_sum_up(e->runs, &f->ran);
    if (!f->frozen && !f->held && !f->ran.pending) {
        dc_ws_runs_abandon(dc_steal(e->runs));
        dc_ws_runs_sum_up(NULL, &f->ran);
    }
    return 0;
}

void dc_ws_apply_freeze(struct dc_ws_entry *e, const json_t *snapshot,
                        const struct dc_ws_plan *plan)
{
    if (plan->action == DC_WS_HOLD || plan->action == DC_WS_RELEASE) {
        patch_finalizer(e, snapshot, plan->action == DC_WS_HOLD);
        return;
    }
    if (plan->action == DC_WS_FREEZE)
        dc_ws_runs_freeze(e->runs);
    dc_ws_wait(e, 0); /* the hooks wake it */
}
