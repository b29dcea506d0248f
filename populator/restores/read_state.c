// SPDX-License-Identifier: Apache-2.0
/* restores/read_state.c - see read_state.h. */
#include "restores/read_state.h"

#include "base/num.h"
#include "restores/apply.h"
#include "restores/begin.h"
#include "restores/observe.h"
#include "snapshots/instance_type.h"
#include "snapshots/references.h"

#define OBJECTS_MAX 2000 /* of a namespace, in one answer */

enum { CLAIMS, PODS, POPULATIONS, SNAPSHOT, WORKLOAD, READS };

/* What may be missing. Anything else that fails leaves nothing that could be concluded from. */
static bool is_answered(const struct dc_batch_reply *reply)
{
    return reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND;
}

static const json_t *found_in(const struct dc_batch_reply *reply)
{
    return reply->answer == DC_KUBE_DONE ? reply->body : NULL;
}

/* --- PersistentVolumes, and the ControllerRevisions of a virtual machine --- */

/* False: they could not be read, and it is tried again. */
static bool keep_objects(struct dc_wr_entry *e, const char *member,
                         const struct dc_batch_reply *replies, size_t n)
{
    struct dc_err failed = {0};

    (void)dc_json_put(e->found, member, dc_batch_objects(replies, n, &failed));
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (failed.kind != DC_OK)
        dc_wr_retry_later(e, &failed);
    return failed.kind == DC_OK;
}

static void on_revisions(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_wr_entry *e = arg;

    if (keep_objects(e, "revisions", replies, n))
        e->next(e);
}

static void read_revisions(struct dc_wr_entry *e)
{
    const json_t *restore = dc_kube_cache_by_uid(e->control->restores, e->base.uid), *revision;
    struct dc_kube_request requests[DC_WS_MATCHERS];
    struct dc_err err = {0};
    size_t i, n = 0;

    json_array_foreach (dc_json_at(restore, "status.revisions"), i, revision)
        if (n < DC_WS_MATCHERS)
            requests[n++] = (struct dc_kube_request){
                .verb = DC_KUBE_GET,
                .ref = {DC_KUBE_REVISION, dc_json_str(restore, "metadata.namespace"),
                        dc_json_text_or_empty(revision, "name"), NULL}};
    if (n == 0)
        e->next(e);
    else if (dc_batch_start(e->control->runtime->kube, requests, n, on_revisions, e, &e->batch,
                            &err) != 0)
        dc_wr_retry_later(e, &err);
}

static void on_volumes(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    if (keep_objects(arg, "volumes", replies, n))
        read_revisions(arg);
}

/* --- What the workload needs besides, when a restore begins --- */

static bool find_kind(const json_t *reference, enum dc_kube_kind *ret)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_SECRET, DC_KUBE_CONFIGMAP,
                                              DC_KUBE_SERVICEACCOUNT};

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        if (dc_json_text_is(reference, "kind", dc_kube_resource(kinds[i])->kind)) {
            *ret = kinds[i];
            return true;
        }
    return false;
}

/* One that may not be read is not known to be missing. */
static void on_references(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_wr_entry *e = arg;
    const json_t *references = json_object_get(e->found, "references");

    for (size_t i = 0; i < n; i++)
        if (replies[i].answer == DC_KUBE_NOT_FOUND)
            (void)dc_json_append(e->found, "missing",
                                 json_incref(json_array_get(references, i)));
    dc_batch_free(e->batch);
    e->batch = NULL;
    e->next(e);
}

static void read_references(struct dc_wr_entry *e, const json_t *restore)
{
    const json_t *references =
        dc_json_at(json_object_get(e->found, "snapshot"), "status.references");
    const char *ns = dc_json_text_or_empty(restore, "metadata.namespace");
    struct dc_kube_request requests[DC_WS_REFERENCES];
    json_t *reference;
    struct dc_err err = {0};
    enum dc_kube_kind kind;
    size_t i, n = 0;

    json_array_foreach (references, i, reference)
        if (n < DC_WS_REFERENCES && find_kind(reference, &kind) &&
            dc_json_append(e->found, "references", json_incref(reference)))
            requests[n++] = (struct dc_kube_request){
                .verb = DC_KUBE_GET,
                .ref = {kind, ns, dc_json_text_or_empty(reference, "name"), NULL},
                .metadata_only = true};
    if (n == 0 || !dc_wr_workload_kind(restore, &kind))
        e->next(e);
    else if (dc_batch_start(e->control->runtime->kube, requests, n, on_references, e, &e->batch,
                            &err) != 0)
        dc_wr_retry_later(e, &err);
}

static void read_volumes(struct dc_wr_entry *e, const json_t *restore)
{
    const json_t *claims = json_object_get(e->found, "claims"), *volume;
    struct dc_kube_request requests[DC_WS_VOLUMES];
    struct dc_err err = {0};
    size_t i, n = 0;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const char *name = dc_wr_volume_name(volume, claims);

        if (name && n < DC_WS_VOLUMES)
            requests[n++] = (struct dc_kube_request){.verb = DC_KUBE_GET,
                                                     .ref = {DC_KUBE_PV, NULL, name, NULL}};
    }
    if (!json_object_get(restore, "status"))
        read_references(e, restore);
    else if (n == 0)
        e->next(e);
    else if (dc_batch_start(e->control->runtime->kube, requests, n, on_volumes, e, &e->batch,
                            &err) != 0)
        dc_wr_retry_later(e, &err);
}

/* --- The namespace --- */

static void on_read(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_wr_entry *e = arg;
    const json_t *restore = dc_kube_cache_by_uid(e->control->restores, e->base.uid);
    struct dc_err failed = {0};

    for (size_t i = 0; i < n; i++) {
        if (!is_answered(&replies[i]))
            failed = replies[i].err;
        else if (dc_json_text_or_empty(replies[i].body, "metadata.continue")[0])
            (void)dc_fail(&failed, DC_EXHAUSTED, 0,
                          "the namespace has more than %d claims, pods or Populations",
                          OBJECTS_MAX);
    }
    json_decref(e->found);
    e->found = json_pack("{sO* sO* sO* sO* sO*}", "claims",
                         json_object_get(found_in(&replies[CLAIMS]), "items"), "pods",
                         json_object_get(found_in(&replies[PODS]), "items"), "populations",
                         json_object_get(found_in(&replies[POPULATIONS]), "items"), "snapshot",
                         found_in(&replies[SNAPSHOT]), "workload",
                         n > WORKLOAD ? found_in(&replies[WORKLOAD]) : NULL);
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (failed.kind == DC_OK && !e->found)
        (void)dc_fail(&failed, DC_NO_MEMORY, 0, "WorkloadRestore %s", e->base.uid);
    if (failed.kind != DC_OK)
        dc_wr_retry_later(e, &failed);
    else
        read_volumes(e, restore);
}

void dc_wr_read_state(struct dc_wr_entry *e, const json_t *restore,
                      void (*done)(struct dc_wr_entry *e))
{
    const char *ns = dc_json_text_or_empty(restore, "metadata.namespace");
    enum dc_kube_kind kind = DC_KUBE_PVC;
    bool has_workload = dc_wr_workload_kind(restore, &kind);
    struct dc_err err = {0};
    const struct dc_kube_request requests[READS] = {
        [CLAIMS] = {.verb = DC_KUBE_LIST,
                    .ref = {DC_KUBE_PVC, ns, NULL, NULL},
                    .limit = OBJECTS_MAX},
        [PODS] = {.verb = DC_KUBE_LIST,
                  .ref = {DC_KUBE_POD, ns, NULL, NULL},
                  .limit = OBJECTS_MAX},
        [POPULATIONS] = {.verb = DC_KUBE_LIST,
                         .ref = {DC_KUBE_POPULATION, ns, NULL, NULL},
                         .limit = OBJECTS_MAX},
        [SNAPSHOT] = {.verb = DC_KUBE_GET,
                      .ref = {DC_KUBE_WORKLOADSNAPSHOT, ns,
                              dc_json_text_or_empty(restore, "spec.snapshotName"), NULL}},
        [WORKLOAD] = {.verb = DC_KUBE_GET,
                      .ref = {kind, ns, dc_json_text_or_empty(restore, "spec.target.name"),
                              NULL}},
    };

    e->next = done;
    if (dc_batch_start(e->control->runtime->kube, requests, has_workload ? READS : WORKLOAD,
                       on_read, e, &e->batch, &err) != 0)
        dc_wr_retry_later(e, &err);
}
