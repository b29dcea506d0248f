// SPDX-License-Identifier: Apache-2.0
/* snapshots/apply_group.c - see apply_group.h. */
#include "snapshots/apply_group.h"

#include <stdio.h>

#include "snapshots/apply.h"
#include "snapshots/objects.h"

/* Its VolumeSnapshots are there before it can be read, but the last of them may not say so yet. */
#define NAMES_WAIT_S 1

/* The plan takes VolumeSnapshots instead. */
static void note_refusal(struct dc_ws_entry *e, const struct dc_err *err)
{
    (void)snprintf(e->memory.refusal, sizeof e->memory.refusal, "%s", err->msg);
    dc_queue_progress(&e->control->work.queue, &e->base.item);
}

/* --- The label on the claims --- */

/* Again is of no use. */
static bool is_refused(enum dc_kube_answer answer)
{
    return answer == DC_KUBE_NOT_FOUND || answer == DC_KUBE_DENIED || answer == DC_KUBE_INVALID;
}

/* How all of them went: a failure that may go away, or else a refusal, or else neither. */
static void end_batch(struct dc_ws_entry *e, const struct dc_batch_reply *replies, size_t n,
                      struct dc_err *ret_failed, struct dc_err *ret_refused)
{
    for (size_t i = 0; i < n; i++)
        if (is_refused(replies[i].answer))
            *ret_refused = replies[i].err;
        else if (replies[i].answer != DC_KUBE_DONE)
            *ret_failed = replies[i].err;
    dc_batch_free(e->batch);
    e->batch = NULL;
}

static void on_labelled(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_err failed = {0}, refused = {0};
    struct dc_ws_entry *e = arg;

    end_batch(e, replies, n, &failed, &refused);
    if (failed.kind != DC_OK) {
        dc_ws_retry_later(e, &failed);
    } else if (refused.kind != DC_OK) {
        note_refusal(e, &refused);
    } else {
        e->memory.labelled = true;
        dc_queue_progress(&e->control->work.queue, &e->base.item);
    }
}

/* Where a claim is gone, or may not be changed any more, there is nothing left to do. */
static void on_cleaned(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_err failed = {0}, refused = {0};
    struct dc_ws_entry *e = arg;

    end_batch(e, replies, n, &failed, &refused);
    if (failed.kind != DC_OK) {
        dc_ws_retry_later(e, &failed);
        return;
    }
    e->memory.cleaned = true;
    dc_queue_progress(&e->control->work.queue, &e->base.item);
}

static void patch_labels(struct dc_ws_entry *e, const json_t *snapshot, bool add)
{
    const char *ns = dc_json_text_or_empty(snapshot, "metadata.namespace");
    dc_autojson json_t *body = dc_ws_group_label_patch(snapshot, add);
    struct dc_kube_request requests[DC_WS_VOLUMES];
    const json_t *volume;
    struct dc_err err = {0};
    size_t i, n = 0;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume)
        if (n < DC_WS_VOLUMES)
            requests[n++] = (struct dc_kube_request){
                .verb = DC_KUBE_MERGE_PATCH,
                .ref = {DC_KUBE_PVC, ns, dc_json_str(volume, "claimName"), NULL},
                .body = body};
    if (dc_batch_start(e->control->runtime->kube, requests, n, add ? on_labelled : on_cleaned,
                       e, &e->batch, &err) != 0)
        dc_ws_retry_later(e, &err);
}

/* --- The object --- */

static void on_created(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS)
        dc_ws_await_watch(e);
    else
        note_refusal(e, &reply->err);
}

static void on_deleted(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT)
        dc_ws_await_watch(e);
    else
        dc_ws_retry_later(e, &reply->err);
}

static void change_object(struct dc_ws_entry *e, const struct dc_ws_observation *s, bool create)
{
    dc_autojson json_t *body = create ? dc_ws_group_make(s->snapshot) : NULL;
    const struct dc_kube_request request = {
        .verb = create ? DC_KUBE_CREATE : DC_KUBE_DELETE,
        .ref = {DC_KUBE_GROUPSNAPSHOT, dc_json_str(s->snapshot, "metadata.namespace"),
                create ? NULL : dc_json_str(s->group, "metadata.name"), NULL},
        .uid = create ? NULL : dc_json_str(s->group, "metadata.uid"),
        .body = body};
    struct dc_err err = {0};

    if (dc_kube_start(e->control->runtime->kube, &request, create ? on_created : on_deleted, e,
                      &e->base.call, &err) != 0)
        dc_ws_retry_later(e, &err);
}

/* --- The names of its VolumeSnapshots --- */

static void list_members(struct dc_ws_entry *e, const char *page);

static void end_names(struct dc_ws_entry *e)
{
    const json_t *snapshot = dc_kube_cache_by_uid(e->control->caches.snapshots, e->base.uid);
    json_t *status = json_incref(json_object_get(e->source, "status"));

    json_decref(e->source);
    e->source = NULL;
    e->memory.refusal[0] = '\0';
    if (!dc_ws_group_is_named(json_object_get(status, "volumes"))) {
        json_decref(status);
        (void)snprintf(e->memory.refusal, sizeof e->memory.refusal,
                       "the VolumeGroupSnapshot lacks a VolumeSnapshot that can be read");
        dc_ws_wait(e, NAMES_WAIT_S);
    } else if (!dc_ws_apply_status(e, snapshot, status)) {
        dc_ws_await_watch(e);
    }
}

static void on_members(void *arg, const struct dc_kube_reply *reply)
{
    const char *page = dc_json_text_or_empty(reply->body, "metadata.continue");
    struct dc_ws_entry *e = arg;

    e->base.call = NULL;
    if (reply->answer != DC_KUBE_DONE) {
        dc_ws_retry_later(e, &reply->err);
        return;
    }
    dc_ws_group_find_members(dc_json_at(e->source, "status.volumes"),
                             json_object_get(e->source, "group"),
                             json_object_get(reply->body, "items"));
    if (page[0])
        list_members(e, page);
    else
        end_names(e);
}

static void list_members(struct dc_ws_entry *e, const char *page)
{
    const json_t *group = json_object_get(e->source, "group");
    const struct dc_kube_request request = {
        .verb = DC_KUBE_LIST,
        .ref = {DC_KUBE_SNAPSHOT, dc_json_str(group, "metadata.namespace"), NULL, NULL},
        .page = page};
    struct dc_err err = {0};

    if (dc_kube_start(e->control->runtime->kube, &request, on_members, e, &e->base.call,
                      &err) != 0)
        dc_ws_retry_later(e, &err);
}

static void find_names(struct dc_ws_entry *e, const struct dc_ws_observation *s)
{
    struct dc_err err = {0};

    json_decref(e->source);
    e->source =
        json_pack("{so sO}", "status", json_deep_copy(json_object_get(s->snapshot, "status")),
                  "group", s->group);
    if (e->source) {
        list_members(e, NULL);
        return;
    }
    (void)dc_fail(&err, DC_NO_MEMORY, 0, "VolumeSnapshots of a group");
    dc_ws_retry_later(e, &err);
}

void dc_ws_apply_group(struct dc_ws_entry *e, const struct dc_ws_observation *s,
                       enum dc_ws_action action)
{
    if (action == DC_WS_GROUP_LABEL || action == DC_WS_GROUP_CLEAN)
        patch_labels(e, s->snapshot, action == DC_WS_GROUP_LABEL);
    else if (action == DC_WS_GROUP_NAME)
        find_names(e, s);
    else
        change_object(e, s, action == DC_WS_GROUP_CREATE);
}
