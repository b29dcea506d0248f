// SPDX-License-Identifier: Apache-2.0
/* snapshots/apply.c - see apply.h. */
#include "snapshots/apply.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "decant/log.h"
#include "kube/patch.h"
#include "snapshots/objects.h"
#include "snapshots/observe_schedule.h"

void dc_ws_retry_later(struct dc_ws_entry *e, const struct dc_err *err)
{
    (void)snprintf(e->memory.trouble, sizeof e->memory.trouble, "%s", err->msg);
    dc_log_err(DC_LOG_WARN, "snapshots", "a WorkloadSnapshot is tried again later", err,
               (const struct dc_field[]){{"snapshot", e->base.uid}, {NULL, NULL}});
    dc_work_loop_retry(&e->control->work, &e->base.item);
}

void dc_ws_await_watch(struct dc_ws_entry *e)
{
    dc_work_loop_await(&e->control->work, &e->base.item);
}

void dc_ws_wait(struct dc_ws_entry *e, int64_t seconds)
{
    dc_queue_done(&e->control->work.queue, &e->base.item, (uint64_t)seconds * 1000,
                  dc_clock_ms());
}

/* --- Its end --- */

static void on_deleted(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND)
        dc_ws_await_watch(e);
    else
        dc_ws_retry_later(e, &reply->err);
}

/* Not before it is complete or has failed. */
bool dc_ws_delete_expired(struct dc_ws_entry *e, const json_t *snapshot, int64_t *ret_left_s)
{
    const int64_t ttl_s = dc_json_int(snapshot, "spec.ttlSeconds");
    const char *phase = dc_json_text_or_empty(snapshot, "status.phase");
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, dc_json_str(snapshot, "metadata.namespace"),
                dc_json_str(snapshot, "metadata.name"), NULL},
        .uid = dc_json_str(snapshot, "metadata.uid")};
    struct dc_err err = {0};
    int64_t created_ms;

    *ret_left_s = 0;
    e->is_spared = false;
    if (ttl_s == 0 || dc_json_is_deleting(snapshot) ||
        (strcmp(phase, "Succeeded") != 0 && strcmp(phase, "Failed") != 0) ||
        !dc_clock_parse(dc_json_text_or_empty(snapshot, "metadata.creationTimestamp"),
                        &created_ms))
        return false;
    *ret_left_s = ttl_s - (dc_clock_wall_ms() - created_ms) / 1000;
    if (*ret_left_s > 0)
        return false;
    *ret_left_s = 0;
    e->is_spared = dc_ws_is_spared(&e->control->caches, snapshot);
    if (e->is_spared)
        return false;
    if (dc_kube_start(e->control->runtime->kube, &request, on_deleted, e, &e->base.call,
                      &err) != 0)
        dc_ws_retry_later(e, &err);
    return true;
}

/* --- The status --- */

/* What has changed is told when it is written. */
static void note_event(struct dc_ws_entry *e, const json_t *before, const json_t *status)
{
    const json_t *was = dc_json_find(json_object_get(before, "conditions"), "type", "Ready");
    const json_t *is = dc_json_find(json_object_get(status, "conditions"), "type", "Ready");
    const char *reason = dc_json_text_or_empty(is, "reason");

    e->event[0] = '\0';
    if (dc_json_text_is(was, "reason", reason) || strcmp(reason, "NotReadyYet") == 0)
        return;
    e->event_warns = strcmp(reason, "Ready") != 0 && strcmp(reason, "InProgress") != 0;
    (void)snprintf(e->event, sizeof e->event, "%s%s", e->event_warns ? "" : "Snapshot", reason);
    (void)snprintf(e->event_text, sizeof e->event_text, "%s",
                   dc_json_text_or_empty(is, "message"));
}

static void tell_event(struct dc_ws_entry *e)
{
    const json_t *snapshot = dc_kube_cache_by_uid(e->control->caches.snapshots, e->base.uid);
    struct dc_err ignored = {0};

    if (!snapshot || !e->event[0])
        return;
    (void)dc_kube_event(e->control->runtime->events, snapshot,
                        e->event_warns ? DC_KUBE_WARNING : DC_KUBE_NORMAL, e->event,
                        e->event_text, &ignored);
    if (strcmp(e->event, "SnapshotInProgress") != 0)
        dc_series_add(
            dc_series_of(e->control->finished, e->event_warns ? "failed" : "succeeded"), 1);
    e->event[0] = '\0';
}

static void on_status(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE) {
        (void)snprintf(e->written_version, sizeof e->written_version, "%s",
                       dc_json_text_or_empty(reply->body, "metadata.resourceVersion"));
        tell_event(e);
    }
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT)
        dc_ws_await_watch(e);
    else
        dc_ws_retry_later(e, &reply->err);
}

/* It holds for this version only: a status that is made from a stale cache must not undo a later one. */
static json_t *make_status_patch(const json_t *snapshot, json_t *status)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    struct dc_err ignored = {0};
    json_t *body = NULL;

    dc_kube_patch_test_identity(&p, snapshot, true);
    dc_kube_patch_add(&p, json_incref(status), "status");
    return dc_kube_patch_take(&p, &body, &ignored) == 0 ? body : NULL;
}

/* The CRD of an earlier release drops fields: writing them again would keep everything else from being done. */
static bool is_written(const struct dc_ws_entry *e, const json_t *snapshot,
                       const json_t *status)
{
    return dc_json_text_is(snapshot, "metadata.resourceVersion", e->written_version) &&
           json_equal(status, e->written);
}

bool dc_ws_apply_status(struct dc_ws_entry *e, const json_t *snapshot, json_t *status)
{
    const json_t *before = json_object_get(snapshot, "status");
    dc_autojson json_t *owned = status;
    struct dc_err err = {0};

    if (owned && json_object_get(before, "schedule")) /* a first status is made without it */
        (void)json_object_set(owned, "schedule", json_object_get(before, "schedule"));
    if (owned && (json_equal(owned, before) || is_written(e, snapshot, owned)))
        return false;
    json_decref(e->written);
    e->written = json_incref(owned);
    e->written_version[0] = '\0';
    note_event(e, before, owned);
    dc_autojson json_t *body = make_status_patch(snapshot, owned);
    if (!body) {
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "status of WorkloadSnapshot %s", e->base.uid);
        dc_ws_retry_later(e, &err);
        return true;
    }
    const struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, dc_json_str(snapshot, "metadata.namespace"),
                dc_json_str(snapshot, "metadata.name"), "status"},
        .body = body,
    };
    if (dc_kube_start(e->control->runtime->kube, &request, on_status, e, &e->base.call, &err) !=
        0)
        dc_ws_retry_later(e, &err);
    return true;
}

/* --- VolumeSnapshots --- */

/* One that exists is not in the cache yet. */
static void on_done(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_ws_entry *e = arg;
    struct dc_err failed = {0};

    e->memory.refusal[0] = '\0';
    for (size_t i = 0; i < n; i++)
        if (replies[i].answer != DC_KUBE_DONE && replies[i].answer != DC_KUBE_EXISTS &&
            replies[i].answer != DC_KUBE_NOT_FOUND)
            failed = replies[i].err;
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (failed.kind == DC_OK) {
        dc_ws_await_watch(e);
        return;
    }
    (void)snprintf(e->memory.refusal, sizeof e->memory.refusal, "%s", failed.msg);
    dc_ws_retry_later(e, &failed);
}

void dc_ws_apply_action(struct dc_ws_entry *e, const struct dc_ws_observation *s,
                        enum dc_ws_action action)
{
    const char *ns = dc_json_text_or_empty(s->snapshot, "metadata.namespace");
    const json_t *volumes = dc_json_at(s->snapshot, "status.volumes");
    dc_autojson json_t *bodies = json_array();
    struct dc_kube_request requests[DC_WS_VOLUMES];
    struct dc_err err = {0};
    size_t n = 0;

    for (size_t i = 0; i < s->observed.n_volumes; i++) {
        const json_t *there = s->volume_snapshots[i];

        if (action == DC_WS_CREATE && !there) {
            json_t *body = dc_ws_volume_snapshot_make(s->snapshot, json_array_get(volumes, i));

            (void)json_array_append_new(bodies, body);
            requests[n++] = (struct dc_kube_request){.verb = DC_KUBE_CREATE,
                                                     .ref = {DC_KUBE_SNAPSHOT, ns, NULL, NULL},
                                                     .body = body};
        } else if (action == DC_WS_DELETE && there && !dc_json_is_deleting(there)) {
            requests[n++] = (struct dc_kube_request){
                .verb = DC_KUBE_DELETE,
                .ref = {DC_KUBE_SNAPSHOT, ns, dc_json_str(there, "metadata.name"), NULL},
                .uid = dc_json_str(there, "metadata.uid")};
        }
    }
    if (n == 0)
        dc_ws_await_watch(e);
    else if (dc_batch_start(e->control->runtime->kube, requests, n, on_done, e, &e->batch,
                            &err) != 0)
        dc_ws_retry_later(e, &err);
}
