// SPDX-License-Identifier: Apache-2.0
/* exports/snapshot_copy.c - see snapshot_copy.h. */
#include "exports/snapshot_copy.h"

#include <stdio.h>

#include "exports/retry.h"
#include "exports/stored_volumes.h"
#include "kube/resource.h"
#include "kube/status.h"

/* --- Objects --- */

static json_t *make_metadata(const json_t *export, const char *id)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_VOLUMEEXPORT);

    return json_pack("{ss ss s{ss} s[{ss ss ss ss}]}", "name", id, "namespace",
                     dc_json_text_or_empty(export, "metadata.namespace"), "labels",
                     "app.kubernetes.io/managed-by", DC_CONTROLLER, "ownerReferences",
                     "apiVersion", r->api_version, "kind", r->kind, "name",
                     dc_json_text_or_empty(export, "metadata.name"), "uid",
                     dc_json_text_or_empty(export, "metadata.uid"));
}

json_t *dc_ex_copy_clone_make(const json_t *export, const char *id, const char *snapshot)
{
    return json_pack("{ss ss so s{s{ss ss}}}", "apiVersion",
                     dc_kube_resource(DC_KUBE_CLONE)->api_version, "kind", "Clone", "metadata",
                     make_metadata(export, id), "spec", "source", "kind", "VolumeSnapshot",
                     "name", snapshot);
}

/* As that which the snapshot was taken of, but not smaller than the snapshot needs. */
json_t *dc_ex_copy_claim_make(const json_t *export, const char *id, const json_t *size,
                              const json_t *source)
{
    const json_t *requests = dc_json_at(source, "spec.resources.requests");
    dc_autojson json_t *metadata = make_metadata(export, id);
    const char *least = json_string_value(size);
    uint64_t bytes = 0;

    if (!least || !dc_parse_quantity(least, &bytes) ||
        bytes <= dc_json_quantity(requests, "storage"))
        size = json_object_get(requests, "storage");
    if (!dc_json_put(metadata, "annotations", json_pack("{ss}", DC_NOTE_IMMEDIATE, "true")))
        return NULL;
    return json_pack("{ss ss sO s{sO* sO* s[s] s{s{sO}} s{ss ss ss}}}", "apiVersion", "v1",
                     "kind", "PersistentVolumeClaim", "metadata", metadata, "spec",
                     "storageClassName", dc_json_at(source, "spec.storageClassName"),
                     "volumeMode", dc_json_at(source, "spec.volumeMode"), "accessModes",
                     "ReadWriteOnce", "resources", "requests", "storage", size, "dataSourceRef",
                     "apiGroup", DC_KUBE_GROUP, "kind", "Clone", "name", id);
}

/* --- Requests --- */

static void create(struct dc_ex_entry *e, enum dc_kube_kind kind, const json_t *body,
                   dc_kube_done_fn *done)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE, .ref = {kind, e->ns, NULL, NULL}, .body = body};

    dc_ex_start_request(e, &request, done);
}

static bool is_made(struct dc_ex_entry *e, const struct dc_kube_reply *reply)
{
    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS)
        return true;
    if (reply->answer == DC_KUBE_DENIED && dc_kube_status_wants_role(reply->body))
        dc_ex_fail_step(
            e, "CopyFailed",
            "Decant may not create claims in this namespace. To allow it: kubectl create "
            "rolebinding decant-exports --clusterrole=decant-exports "
            "--serviceaccount=decant-system:decant-controller");
    else
        dc_ex_fail_step(e, "CopyFailed", reply->err.msg);
    return false;
}

static void on_claim_made(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    if (!is_made(e, reply))
        return;
    dc_ex_forget_failure(dc_ex_memory_of(e));
    dc_work_loop_await(&e->control->work, &e->item);
}

static void on_clone_made(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    if (is_made(e, reply))
        create(e, DC_KUBE_PVC, e->copy, on_claim_made);
}

static void create_copy(struct dc_ex_entry *e, const json_t *export, const char *snapshot,
                        const json_t *size, const json_t *source)
{
    char id[DC_EX_ID_SIZE];

    (void)dc_ex_volume_id(export, e->turn, id);
    json_decref(e->copy);
    e->copy = dc_ex_copy_claim_make(export, id, size, source);
    dc_autojson json_t *clone = dc_ex_copy_clone_make(export, id, snapshot);
    create(e, DC_KUBE_CLONE, clone, on_clone_made);
}

static void on_snapshot(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;
    const struct dc_ex_control *c = e->control;
    const json_t *export = dc_kube_cache_by_uid(c->context.exports, e->uid);
    const char *name =
        dc_json_text_or_empty(reply->body, "spec.source.persistentVolumeClaimName");
    char text[DC_EX_TEXT_SIZE];

    e->call = NULL;
    if (reply->answer != DC_KUBE_DONE || !export) {
        dc_ex_fail_step(e, reply->answer == DC_KUBE_NOT_FOUND ? "SourceNotFound" : "CopyFailed",
                        reply->err.msg);
        return;
    }
    if (!json_is_true(dc_json_at(reply->body, "status.readyToUse"))) {
        dc_ex_fail_step(e, "SourceNotReady",
                        "waiting for the VolumeSnapshot to be ready to use");
        return;
    }
    const json_t *source = dc_kube_cache_get(c->context.caches.claims, e->ns, name);
    if (!source) {
        (void)snprintf(
            text, sizeof text,
            "claim %.253s, of which the snapshot was taken, does not exist any more "
            "and cannot say what the volume is like: make a claim from the snapshot, "
            "and export that",
            name);
        dc_ex_fail_step(e, "Unsupported", text);
        return;
    }
    create_copy(e, export, dc_json_text_or_empty(reply->body, "metadata.name"),
                dc_json_at(reply->body, "status.restoreSize"), source);
}

static void get_source(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                       enum dc_kube_kind kind, dc_kube_done_fn *done)
{
    const char *name = dc_json_text_or_empty(s->export, "spec.source.name");
    const struct dc_kube_request request = {.verb = DC_KUBE_GET,
                                            .ref = {kind, e->ns, name, NULL}};

    dc_ex_start_request(e, &request, done);
}

void dc_ex_copy_snapshot(struct dc_ex_entry *e, const struct dc_ex_observation *s)
{
    const json_t *volume =
        dc_json_find(dc_json_at(e->snapshot, "status.volumes"), "claimName", s->name);

    if (!dc_ex_is_of_workload(s->export))
        get_source(e, s, DC_KUBE_SNAPSHOT, on_snapshot);
    else if (volume)
        create_copy(e, s->export, dc_json_text_or_empty(volume, "volumeSnapshotName"),
                    json_object_get(volume, "restoreSize"), json_object_get(volume, "claim"));
    else
        dc_ex_fail_step(e, "SourceNotFound",
                        "the WorkloadSnapshot has no such volume any more");
}

/* --- Workloads --- */

static void on_workload(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;
    const json_t *export = dc_kube_cache_by_uid(e->control->context.exports, e->uid);
    const char *uid = dc_json_str(export, "status.sourceUID");
    const json_t *ready =
        dc_json_find(dc_json_at(reply->body, "status.conditions"), "type", "Ready");
    char text[DC_EX_TEXT_SIZE];

    e->call = NULL;
    if (reply->answer != DC_KUBE_DONE) {
        dc_ex_fail_step(e, reply->answer == DC_KUBE_NOT_FOUND ? "SourceNotFound" : "CopyFailed",
                        reply->err.msg);
    } else if (uid && !dc_json_text_is(reply->body, "metadata.uid", uid)) {
        dc_ex_fail_step(
            e, "SourceNotFound",
            "the WorkloadSnapshot was replaced by another one; create another export");
    } else if (dc_json_str(reply->body, "spec.schedule") && !dc_ex_stores_workload(export)) {
        dc_ex_fail_step(
            e, "Unsupported",
            "the WorkloadSnapshot is a schedule: export one of the snapshots that it takes, "
            "or all of them to a bucket, with spec.destination");
    } else if (!dc_json_str(reply->body, "spec.schedule") &&
               !dc_json_bool(reply->body, "status.readyToUse")) {
        (void)snprintf(text, sizeof text,
                       "waiting for the WorkloadSnapshot to be ready to use: %s",
                       dc_json_text_or_empty(ready, "message"));
        dc_ex_fail_step(e, "SourceNotReady", text);
    } else {
        json_decref(e->snapshot);
        e->snapshot = json_incref(reply->body);
        dc_queue_progress(&e->control->work.queue, &e->item);
    }
}

void dc_ex_read_workload(struct dc_ex_entry *e, const struct dc_ex_observation *s)
{
    get_source(e, s, DC_KUBE_WORKLOADSNAPSHOT, on_workload);
}
