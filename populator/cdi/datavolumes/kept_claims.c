// SPDX-License-Identifier: Apache-2.0
/* datavolumes/kept_claims.c - see kept_claims.h. CRD and claim are read live: a cache may be behind. */
#include "datavolumes/kept_claims.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/num.h"
#include "datavolumes/objects.h"
#include "decant/log.h"
#include "kube/patch.h"
#include "runtime/work_loop.h"

#define CRD_NAME "datavolumes.cdi.kubevirt.io"
/* Calls of the API server that are under way or wait: with so many nothing new is begun. */
#define BUSY 256

struct control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    const struct dc_kube_cache *datavolumes;
};

struct entry {
    struct dc_work_entry base; /* first member */
    struct control *control;
};

/* --- One DataVolume --- */

/* An entry goes when its DataVolume does, and its call with it. */
static const json_t *find_datavolume(const struct entry *e)
{
    return dc_kube_cache_by_uid(e->control->datavolumes, e->base.uid);
}

static void retry_later(struct entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "datavolumes", "a DataVolume keeps its finalizer; trying again",
               err, (const struct dc_field[]){{"datavolume", e->base.uid}, {NULL, NULL}});
    dc_work_loop_retry(&e->control->work, &e->base.item);
}

static void start_request(struct entry *e, const struct dc_kube_request *request,
                          dc_kube_done_fn *done)
{
    struct dc_err err = {0};

    if (request->verb != DC_KUBE_GET && !request->body)
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "DataVolume %s", e->base.uid);
    else if (dc_kube_start(e->control->runtime->kube, request, done, e, &e->base.call, &err) ==
             0)
        return;
    retry_later(e, &err);
}

/* The DataVolume, or its claim. */
static struct dc_kube_ref make_ref(const struct entry *e, enum dc_kube_kind kind)
{
    const json_t *dv = find_datavolume(e);

    return (struct dc_kube_ref){kind, dc_json_text_or_empty(dv, "metadata.namespace"),
                                dc_json_text_or_empty(dv, "metadata.name"), NULL};
}

static void send_patch(struct entry *e, enum dc_kube_kind kind, struct dc_kube_patch *patch,
                       dc_kube_done_fn *done)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_JSON_PATCH,
                                            .ref = make_ref(e, kind),
                                            .body = patch->failed ? NULL : patch->ops};

    start_request(e, &request, done);
}

/* False: the DataVolume is tried again later. */
static bool take_reply(struct entry *e, const struct dc_kube_reply *reply)
{
    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND)
        return true;
    if (reply->answer == DC_KUBE_CONFLICT)
        dc_work_loop_await(&e->control->work, &e->base.item);
    else
        retry_later(e, &reply->err);
    return false;
}

static void on_finalizer(void *arg, const struct dc_kube_reply *reply)
{
    struct entry *e = arg;

    if (take_reply(e, reply))
        dc_work_loop_await(&e->control->work, &e->base.item);
}

static void remove_finalizer(struct entry *e)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    if (dc_kube_patch_finalizer_remove(&patch, find_datavolume(e), DC_DATAVOLUME_FINALIZER))
        send_patch(e, DC_KUBE_DATAVOLUME, &patch, on_finalizer);
    else
        dc_work_loop_await(&e->control->work, &e->base.item);
}

static void on_released(void *arg, const struct dc_kube_reply *reply)
{
    if (take_reply(arg, reply))
        remove_finalizer(arg);
}

static void on_claim(void *arg, const struct dc_kube_reply *reply)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    struct entry *e = arg;

    if (!take_reply(e, reply))
        return;
    if (reply->answer == DC_KUBE_DONE && dc_dv_release_claim(&patch, reply->body, e->base.uid))
        send_patch(e, DC_KUBE_PVC, &patch, on_released);
    else
        remove_finalizer(e);
}

static void on_crd(void *arg, const struct dc_kube_reply *reply)
{
    struct entry *e = arg;

    if (!take_reply(e, reply))
        return;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET, .ref = make_ref(e, DC_KUBE_PVC), .metadata_only = true};
    if (reply->answer == DC_KUBE_DONE && !dc_json_is_deleting(reply->body))
        remove_finalizer(e);
    else
        start_request(e, &request, on_claim);
}

static void leave_to_kubernetes(struct entry *e, const json_t *dv)
{
    dc_autojson json_t *body = dc_dv_leave_make(dv);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_MERGE_PATCH, .ref = make_ref(e, DC_KUBE_DATAVOLUME), .body = body};

    start_request(e, &request, on_finalizer);
}

static bool is_held(const json_t *dv)
{
    return dv && dc_kube_has_finalizer(dv, DC_DATAVOLUME_FINALIZER);
}

static void reconcile_datavolume(struct dc_queue_item *item)
{
    static const struct dc_kube_request crd = {
        .verb = DC_KUBE_GET, .ref = {DC_KUBE_CRD, NULL, CRD_NAME, NULL}, .metadata_only = true};
    struct entry *e = dc_container_of(item, struct entry, base.item);
    const json_t *dv = find_datavolume(e);

    if (dc_json_is_deleting(dv))
        start_request(e, &crd, on_crd);
    else if (dv && e->control->runtime->config->release)
        leave_to_kubernetes(e, dv);
    else
        dc_queue_done(&e->control->work.queue, item, 0, dc_clock_ms());
}

/* --- The watch --- */

/* Only those that are to be let go have an entry. */
static void on_datavolume(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct control *c = arg;
    bool due = is_held(now) && (dc_json_is_deleting(now) || c->runtime->config->release);
    struct entry *e =
        dc_work_loop_follow(&c->work, due ? change : DC_KUBE_DELETED, now ? now : old);

    if (e)
        e->control = c;
    c->runtime->unreleased = !dc_watches_synced(&c->work.watches) || c->work.entries.first;
}

static void on_synced(void *arg)
{
    struct control *c = arg;

    c->runtime->unreleased = c->work.entries.first != NULL;
}

/* --- Started and stopped --- */

static void stop(void *controller)
{
    struct control *c = controller;

    dc_work_loop_stop(&c->work);
    free(c);
}

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct control *c = calloc(1, sizeof *c);

    (void)settings;
    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    const struct dc_watched watched = {
        {.kind = DC_KUBE_DATAVOLUME, .optional = true, .packed = DC_WATCH_WARM},
        on_datavolume,
        &c->datavolumes};
    c->runtime = rt;
    c->work.reconcile = reconcile_datavolume;
    c->work.entry_size = sizeof(struct entry);
    c->work.watches =
        (struct dc_watches){.controller = "keptclaims", .synced = on_synced, .arg = c};
    c->work.calls_max = BUSY;
    rt->unreleased = true;
    if (dc_work_loop_start(&c->work, rt, &watched, 1, err) != 0) {
        stop(c);
        return -1;
    }
    *ret = c;
    return 0;
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_DATAVOLUME};

const struct dc_controller dc_kept_claims_controller = {
    .name = "keptclaims",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_DATAVOLUME,
    .releases = true,
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .stop = stop,
};
