// SPDX-License-Identifier: Apache-2.0
/* snapshots/read_source.c - see read_source.h. */
#include "snapshots/read_source.h"

#include <stdio.h>

#include "base/clock.h"
#include "snapshots/apply.h"
#include "snapshots/objects.h"
#include "snapshots/workload.h"

#define OBJECTS_MAX 2000 /* of a namespace, in one answer */

/* WORKLOAD: unless claims are all there is. INSTANCE: of a virtual machine. */
enum { CLAIMS, PODS, CLASSES, GROUP_CLASSES, WORKLOAD, INSTANCE, READS };

/* It is off; or the cluster has no VolumeGroupSnapshots. */
static bool may_be_missing(size_t read)
{
    return read == INSTANCE || read == GROUP_CLASSES;
}

static const json_t *find_snapshot(const struct dc_ws_entry *e)
{
    return dc_kube_cache_by_uid(e->control->caches.snapshots, e->base.uid);
}

static const char *name_now(char ret[DC_RFC3339_SIZE])
{
    dc_clock_rfc3339(dc_clock_wall_ms(), false, ret);
    return ret;
}

/* Takes status. The cache may have been behind when the source was read: a first status is written once. */
static void write_once(struct dc_ws_entry *e, json_t *status)
{
    const json_t *snapshot = find_snapshot(e);
    dc_autojson json_t *owned = status;

    if (dc_json_str(snapshot, "status.phase") ||
        !dc_ws_apply_status(e, snapshot, dc_steal(owned)))
        dc_ws_await_watch(e);
}

static void write_refusal(struct dc_ws_entry *e, const struct dc_ws_refusal *refusal)
{
    char now[DC_RFC3339_SIZE];

    write_once(e, dc_ws_first_status_make(NULL, refusal, name_now(now)));
}

void dc_ws_refuse(struct dc_ws_entry *e, const char *reason, const char *message)
{
    struct dc_ws_refusal refusal = {.reason = reason};

    (void)snprintf(refusal.message, sizeof refusal.message, "%s", message);
    write_refusal(e, &refusal);
}

/* --- The volumes of the claims, and the status --- */

static void write_first_status(struct dc_ws_entry *e, const json_t *volumes)
{
    const json_t *snapshot = find_snapshot(e);
    const struct dc_ws_findings findings = {
        json_object_get(e->source, "workload"),     json_object_get(e->source, "claims"),
        json_object_get(e->source, "pods"),         volumes,
        json_object_get(e->source, "classes"),      json_object_get(e->source, "instance"),
        json_object_get(e->source, "groupClasses"), json_object_get(e->source, "revisions")};
    struct dc_ws_refusal refusal = {0};
    struct dc_ws_volumes found;
    char now[DC_RFC3339_SIZE];
    struct dc_err err = {0};
    json_t *status = NULL;

    if (dc_ws_find_volumes(dc_json_at(snapshot, "spec.source"), findings.workload,
                           findings.claims, &found)) {
        status = dc_ws_begin(snapshot, &found, &findings, name_now(now), &refusal);
        dc_ws_volumes_done(&found);
    }
    json_decref(e->source);
    e->source = NULL;
    if (!status && !refusal.reason) {
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "WorkloadSnapshot %s", e->base.uid);
        dc_ws_retry_later(e, &err);
        return;
    }
    write_once(e, dc_ws_first_status_make(status, &refusal, name_now(now)));
}

/* Those that are gone meanwhile are missing in the answer, as if they had no driver. */
static void on_volumes(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    dc_autojson json_t *volumes = json_object();
    struct dc_ws_entry *e = arg;
    struct dc_err failed = {0};

    for (size_t i = 0; i < n; i++) {
        const char *claim = dc_json_text_or_empty(replies[i].body, "spec.claimRef.name");

        if (replies[i].answer == DC_KUBE_DONE)
            (void)json_object_set(volumes, claim, replies[i].body);
        else if (replies[i].answer != DC_KUBE_NOT_FOUND)
            failed = replies[i].err;
    }
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (failed.kind != DC_OK)
        dc_ws_retry_later(e, &failed);
    else
        write_first_status(e, volumes);
}

/* The requests borrow from claims. */
static size_t list_volumes(const json_t *claims, const struct dc_ws_volumes *found,
                           struct dc_kube_request requests[DC_WS_VOLUMES])
{
    const json_t *name;
    size_t i, n = 0;

    json_array_foreach (found->claims, i, name) {
        const json_t *claim = NULL, *each;
        const char *volume;
        size_t j;

        json_array_foreach (claims, j, each)
            if (dc_json_text_is(each, "metadata.name", json_string_value(name)))
                claim = each;
        volume = dc_json_str(claim, "spec.volumeName");
        if (volume && n < DC_WS_VOLUMES)
            requests[n++] = (struct dc_kube_request){.verb = DC_KUBE_GET,
                                                     .ref = {DC_KUBE_PV, NULL, volume, NULL}};
    }
    return n;
}

static void read_volumes(struct dc_ws_entry *e)
{
    const json_t *claims = json_object_get(e->source, "claims");
    struct dc_kube_request requests[DC_WS_VOLUMES];
    struct dc_ws_volumes found;
    struct dc_err err = {0};
    size_t n = 0;

    if (dc_ws_find_volumes(dc_json_at(find_snapshot(e), "spec.source"),
                           json_object_get(e->source, "workload"), claims, &found)) {
        n = list_volumes(claims, &found, requests);
        dc_ws_volumes_done(&found);
    }
    if (n == 0)
        write_first_status(e, NULL);
    else if (dc_batch_start(e->control->runtime->kube, requests, n, on_volumes, e, &e->batch,
                            &err) != 0)
        dc_ws_retry_later(e, &err);
}

/* --- The instance type and the preference of a virtual machine --- */

/* The status says so if one is missing. */
static void on_revisions(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_ws_entry *e = arg;
    struct dc_err failed = {0};

    (void)dc_json_put(e->source, "revisions", dc_batch_objects(replies, n, &failed));
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (failed.kind != DC_OK)
        dc_ws_retry_later(e, &failed);
    else
        read_volumes(e);
}

static void read_revisions(struct dc_ws_entry *e)
{
    const json_t *workload = json_object_get(e->source, "workload");
    struct dc_kube_request requests[DC_WS_MATCHERS];
    struct dc_err err = {0};
    size_t n = 0;

    for (size_t i = 0; i < DC_WS_MATCHERS; i++) {
        const char *name = dc_ws_revision_name(workload, dc_ws_matcher(i));

        if (name && dc_kube_is_name(name))
            requests[n++] = (struct dc_kube_request){
                .verb = DC_KUBE_GET,
                .ref = {DC_KUBE_REVISION, dc_json_str(workload, "metadata.namespace"), name,
                        NULL}};
    }
    if (n == 0)
        read_volumes(e);
    else if (dc_batch_start(e->control->runtime->kube, requests, n, on_revisions, e, &e->batch,
                            &err) != 0)
        dc_ws_retry_later(e, &err);
}

/* --- The workload and what is around it --- */

/* False: some may be missing in the answer. */
static bool is_whole(const json_t *list)
{
    return !dc_json_text_or_empty(list, "metadata.continue")[0];
}

/* What people can do something about. False: another try may help, or all is well. */
static bool check_replies(const struct dc_batch_reply *replies, size_t n,
                          const json_t *snapshot, struct dc_ws_refusal *ret)
{
    char source[DC_WS_SOURCE_SIZE];

    (void)dc_ws_source_text(dc_json_at(snapshot, "spec.source"), source);
    if (n > WORKLOAD && replies[WORKLOAD].answer == DC_KUBE_NOT_FOUND) {
        ret->reason = "SourceNotFound";
        (void)snprintf(
            ret->message, sizeof ret->message,
            "%s does not exist in the namespace of the snapshot; correct spec.source, "
            "and create the snapshot again",
            source);
    } else if (replies[CLASSES].answer == DC_KUBE_NOT_FOUND) {
        ret->reason = "NoVolumeSnapshots";
        (void)snprintf(
            ret->message, sizeof ret->message,
            "the cluster has no VolumeSnapshots; install the CRDs and the controller of "
            "kubernetes-csi/external-snapshotter");
    } else if (!is_whole(replies[CLAIMS].body) || !is_whole(replies[PODS].body)) {
        ret->reason = "TooManyObjects";
        (void)snprintf(ret->message, sizeof ret->message,
                       "the namespace has more than %d claims or pods; expected fewer",
                       OBJECTS_MAX);
    }
    for (size_t i = 0; i < n && !ret->reason; i++)
        if (replies[i].answer == DC_KUBE_DENIED || replies[i].answer == DC_KUBE_INVALID) {
            ret->reason = "NotAllowed";
            (void)snprintf(ret->message, sizeof ret->message, "%s", replies[i].err.msg);
        }
    return ret->reason != NULL;
}

static json_t *keep_replies(const struct dc_batch_reply *replies, size_t n)
{
    return json_pack(
        "{sO* sO* sO* sO* sO* sO*}", "claims", json_object_get(replies[CLAIMS].body, "items"),
        "pods", json_object_get(replies[PODS].body, "items"), "classes",
        json_object_get(replies[CLASSES].body, "items"), "groupClasses",
        replies[GROUP_CLASSES].answer == DC_KUBE_DONE
            ? json_object_get(replies[GROUP_CLASSES].body, "items")
            : NULL,
        "workload", n > WORKLOAD ? replies[WORKLOAD].body : NULL, "instance",
        n > INSTANCE && replies[INSTANCE].answer == DC_KUBE_DONE ? replies[INSTANCE].body
                                                                 : NULL);
}

static void on_read(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_ws_entry *e = arg;
    struct dc_ws_refusal refusal = {0};
    struct dc_err failed = {0};

    (void)check_replies(replies, n, find_snapshot(e), &refusal);
    for (size_t i = 0; i < n; i++)
        if (replies[i].answer != DC_KUBE_DONE &&
            (!may_be_missing(i) || replies[i].answer != DC_KUBE_NOT_FOUND))
            failed = replies[i].err;
    json_decref(e->source);
    e->source = keep_replies(replies, n);
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (refusal.reason)
        write_refusal(e, &refusal);
    else if (failed.kind != DC_OK)
        dc_ws_retry_later(e, &failed);
    else
        read_revisions(e);
}

void dc_ws_read_source(struct dc_ws_entry *e, const json_t *snapshot)
{
    const json_t *source = dc_json_at(snapshot, "spec.source");
    const char *ns = dc_json_text_or_empty(snapshot, "metadata.namespace");
    const char *name = dc_json_str(source, "name");
    dc_autobuf struct dc_buf labels = DC_BUF(DC_WS_SELECTOR_SIZE);
    char field[DC_WS_SOURCE_SIZE];
    enum dc_kube_kind kind = DC_KUBE_PVC;
    struct dc_err err = {0};

    if (e->memory.began_ms == 0)
        e->memory.began_ms = dc_clock_wall_ms();
    (void)dc_ws_kind(source, &kind);
    if (!dc_ws_selector_text(json_object_get(source, "selector"), &labels)) {
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "WorkloadSnapshot %s: selector", e->base.uid);
        dc_ws_retry_later(e, &err);
        return;
    }
    (void)snprintf(field, sizeof field, "metadata.name=%s", name ? name : "");
    const struct dc_kube_request requests[READS] = {
        [CLAIMS] = {.verb = DC_KUBE_LIST,
                    .ref = {DC_KUBE_PVC, ns, NULL, NULL},
                    .limit = OBJECTS_MAX,
                    .label_selector = labels.data,
                    .field_selector = kind == DC_KUBE_PVC && name ? field : NULL},
        [PODS] = {.verb = DC_KUBE_LIST,
                  .ref = {DC_KUBE_POD, ns, NULL, NULL},
                  .limit = OBJECTS_MAX},
        [CLASSES] = {.verb = DC_KUBE_LIST, .ref = {DC_KUBE_SNAPSHOTCLASS, NULL, NULL, NULL}},
        [GROUP_CLASSES] = {.verb = DC_KUBE_LIST,
                           .ref = {DC_KUBE_GROUPSNAPSHOTCLASS, NULL, NULL, NULL}},
        [WORKLOAD] = {.verb = DC_KUBE_GET, .ref = {kind, ns, name, NULL}},
        [INSTANCE] = {.verb = DC_KUBE_GET, .ref = {DC_KUBE_MACHINEINSTANCE, ns, name, NULL}},
    };
    size_t n = kind == DC_KUBE_PVC              ? WORKLOAD
               : kind == DC_KUBE_VIRTUALMACHINE ? READS
                                                : INSTANCE;

    if (dc_batch_start(e->control->runtime->kube, requests, n, on_read, e, &e->batch, &err) !=
        0)
        dc_ws_retry_later(e, &err);
}
