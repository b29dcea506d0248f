// SPDX-License-Identifier: Apache-2.0
/* restores/read_state.c - see read_state.h. */
#include "restores/read_state.h"

#include "base/num.h"
#include "restores/apply.h"
#include "restores/begin.h"
#include "restores/observe.h"
#include "snapshots/workload.h"

#define OBJECTS_MAX 2000 /* of a namespace, in one answer */

/* What is read first; the workload comes last, as not every restore has one. */
static const struct {
    const char *member; /* of e->found */
    enum dc_kube_kind kind;
    const char *name; /* its path in the restore; NULL: all of the namespace */
} reads[] = {
    {"restores", DC_KUBE_WORKLOADRESTORE, NULL},
    {"claims", DC_KUBE_PVC, NULL},
    {"pods", DC_KUBE_POD, NULL},
    {"populations", DC_KUBE_POPULATION, NULL},
    {"clones", DC_KUBE_CLONE, NULL},
    {"dataVolumes", DC_KUBE_DATAVOLUME, NULL},
    {"namespace", DC_KUBE_NAMESPACE, "metadata.namespace"},
    {"snapshot", DC_KUBE_WORKLOADSNAPSHOT, "spec.snapshotName"},
    {"workload", DC_KUBE_PVC, "spec.target.name"},
};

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
    const json_t *restore = json_object_get(e->found, "restore"), *revision;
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

/* The new ones, and those of the claims that they replace. */
static void read_volumes(struct dc_wr_entry *e, const json_t *restore)
{
    const json_t *claims = json_object_get(e->found, "claims"), *volume;
    struct dc_kube_request requests[2 * DC_WS_VOLUMES];
    struct dc_err err = {0};
    size_t i, n = 0;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const json_t *old =
            dc_wr_find_named(claims, dc_json_text_or_empty(volume, "claimName"));
        const char *names[] = {dc_wr_volume_name(volume, claims),
                               dc_json_str(old, "spec.volumeName")};

        for (size_t j = 0; names[0] && j < DC_LEN(names); j++)
            if (names[j] && dc_kube_is_name(names[j]) && n < DC_LEN(requests))
                requests[n++] = (struct dc_kube_request){
                    .verb = DC_KUBE_GET, .ref = {DC_KUBE_PV, NULL, names[j], NULL}};
    }
    if (n == 0)
        read_revisions(e);
    else if (dc_batch_start(e->control->runtime->kube, requests, n, on_volumes, e, &e->batch,
                            &err) != 0)
        dc_wr_retry_later(e, &err);
}

/* --- The namespace --- */

/* What fails leaves nothing that could be concluded from; only a namespace that may not be read counts as staying. */
static int keep_reply(json_t *found, size_t i, const struct dc_batch_reply *reply,
                      struct dc_err *err)
{
    json_t *body = reads[i].name ? reply->body : json_object_get(reply->body, "items");

    if (reply->answer == DC_KUBE_NOT_FOUND ||
        (reply->answer == DC_KUBE_DENIED && reads[i].kind == DC_KUBE_NAMESPACE))
        return 0;
    if (reply->answer != DC_KUBE_DONE) {
        *err = reply->err;
        return -1;
    }
    if (dc_json_text_or_empty(reply->body, "metadata.continue")[0])
        return dc_fail(err, DC_EXHAUSTED, 0, "the namespace has more than %d %s; delete some",
                       OBJECTS_MAX, dc_kube_resource(reads[i].kind)->plural);
    if (json_object_set(found, reads[i].member, body) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "objects of the API server");
    return 0;
}

static void on_read(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct dc_wr_entry *e = arg;
    struct dc_err err = {0};
    json_t *restore;
    size_t i;

    json_decref(e->found);
    e->found = json_object();
    for (i = 0; i < n && keep_reply(e->found, i, &replies[i], &err) == 0; i++)
        continue;
    dc_batch_free(e->batch);
    e->batch = NULL;
    if (i < n) {
        dc_wr_retry_later(e, &err);
        return;
    }
    json_array_foreach (json_object_get(e->found, "restores"), i, restore)
        if (dc_json_text_is(restore, "metadata.uid", e->base.uid))
            (void)json_object_set(e->found, "restore", restore);
    restore = json_object_get(e->found, "restore");
    if (dc_json_at(restore, "status.phase"))
        read_volumes(e, restore);
    else
        read_references(e, restore);
}

void dc_wr_read_state(struct dc_wr_entry *e, const json_t *restore,
                      void (*done)(struct dc_wr_entry *e))
{
    const char *ns = dc_json_text_or_empty(restore, "metadata.namespace");
    struct dc_kube_request requests[DC_LEN(reads)];
    size_t n = DC_LEN(reads);
    struct dc_err err = {0};

    for (size_t i = 0; i < n; i++)
        requests[i] = (struct dc_kube_request){
            .verb = reads[i].name ? DC_KUBE_GET : DC_KUBE_LIST,
            .ref = {reads[i].kind, dc_kube_resource(reads[i].kind)->namespaced ? ns : NULL,
                    reads[i].name ? dc_json_text_or_empty(restore, reads[i].name) : NULL, NULL},
            .limit = OBJECTS_MAX,
        };
    if (!dc_wr_workload_kind(restore, &requests[n - 1].ref.kind))
        n--;
    e->next = done;
    if (dc_batch_start(e->control->runtime->kube, requests, n, on_read, e, &e->batch, &err) !=
        0)
        dc_wr_retry_later(e, &err);
}
