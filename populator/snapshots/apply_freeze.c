// SPDX-License-Identifier: Apache-2.0
/* snapshots/apply_freeze.c - see apply_freeze.h. */
#include "snapshots/apply_freeze.h"

#include <stdio.h>

#include "base/clock.h"
#include "kube/patch.h"
#include "snapshots/apply.h"
#include "snapshots/objects.h"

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

static void end_runs(struct dc_ws_entry *e, enum dc_ws_ran result, const char *text)
{
    if (result != DC_WS_RAN && e->memory.pre <= DC_WS_RAN) /* the first failure is the cause */
        (void)snprintf(e->memory.text, sizeof e->memory.text, "%s", text);
    dc_ws_runs_free(e->runs); /* and text with it */
    e->runs = NULL;
}

static void on_frozen(void *arg, enum dc_ws_ran result, const char *text)
{
    struct dc_ws_entry *e = arg;

    end_runs(e, result, text);
    e->memory.pre = result;
    dc_queue_progress(&e->control->work.queue, &e->base.item);
}

/* As long as it is not known, it is tried again: until the pod answers, or is gone. */
static void on_thawed(void *arg, enum dc_ws_ran result, const char *text)
{
    struct dc_ws_entry *e = arg;
    struct dc_err err = {0};

    end_runs(e, result, text);
    e->memory.post = result;
    e->memory.thawed_ms = dc_clock_wall_ms();
    if (result != DC_WS_RAN_LOST) {
        dc_queue_progress(&e->control->work.queue, &e->base.item);
        return;
    }
    (void)dc_fail(&err, DC_UNAVAILABLE, 0, "a hook after the snapshot: %s", e->memory.text);
    dc_ws_retry_later(e, &err);
}

static void run_hooks(struct dc_ws_entry *e, const json_t *snapshot, bool freeze)
{
    const json_t *hooks = dc_json_at(snapshot, freeze ? "status.preHooks" : "status.postHooks");
    dc_ws_ran_fn *done = freeze ? on_frozen : on_thawed;
    struct dc_err err = {0};

    if (json_array_size(hooks) == 0)
        done(e, DC_WS_RAN, "");
    else if (dc_ws_run_hooks(e->control->runtime->kube,
                             dc_json_text_or_empty(snapshot, "metadata.namespace"), hooks,
                             freeze, done, e, &e->runs, &err) != 0)
        done(e, freeze ? DC_WS_RAN_FAILED : DC_WS_RAN_LOST, err.msg);
}

void dc_ws_apply_freeze(struct dc_ws_entry *e, const json_t *snapshot, enum dc_ws_action action)
{
    if (action == DC_WS_HOLD || action == DC_WS_RELEASE)
        patch_finalizer(e, snapshot, action == DC_WS_HOLD);
    else
        run_hooks(e, snapshot, action == DC_WS_FREEZE);
}
