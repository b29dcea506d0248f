// SPDX-License-Identifier: Apache-2.0
/*
 * restores/read_objects.c - reads in two rounds: the namespace's objects, then the objects that
 * they reference.
 */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "restores/backup.h"
#include "restores/definition.h"
#include "restores/objects.h"
#include "restores/restores.h"
#include "runtime/frame/listed_pods.h"
#include "workloads/pod_revision.h"
#include "workloads/vm_checks.h"
#include "workloads/workload.h"

/*
 * The most objects of one kind that a namespace may contain. The limit is higher once a restore
 * has begun, because it adds objects itself and may have stopped a workload.
 */
#define OBJECTS_MAX       2000
#define OBJECTS_MAX_BEGUN 20000

/* --- The namespace --- */

#define MEMBER(name) offsetof(struct dc_wr_related, name)

/* The first round of reads. */
static const struct {
    size_t member; /* The member of struct dc_wr_related that receives the result. */
    enum dc_kube_kind kind;
    /* The JSON path of the object's name in the restore, or NULL to list the namespace. */
    const char *name;
} reads[] = {
    {MEMBER(restores), DC_KUBE_WORKLOADRESTORE, NULL},
    {MEMBER(claims), DC_KUBE_PVC, NULL},
    {MEMBER(pods), DC_KUBE_POD, NULL},
    {MEMBER(populations), DC_KUBE_POPULATION, NULL},
    {MEMBER(clones), DC_KUBE_CLONE, NULL},
    {MEMBER(imports), DC_KUBE_IMPORT, NULL},
    {MEMBER(exports), DC_KUBE_VOLUMEEXPORT, NULL},
    {MEMBER(data_volumes), DC_KUBE_DATAVOLUME, NULL},
    {MEMBER(stateful_sets), DC_KUBE_STATEFULSET, NULL},
    {MEMBER(deployments), DC_KUBE_DEPLOYMENT, NULL},
    {MEMBER(namespace), DC_KUBE_NAMESPACE, "metadata.namespace"},
    {MEMBER(snapshot), DC_KUBE_WORKLOADSNAPSHOT, "spec.snapshotName"},
    {MEMBER(workload), DC_KUBE_PVC, "spec.target.name"},
};

static const struct dc_kube_reader *const readers[DC_KUBE_KINDS] = {[DC_KUBE_POD] =
                                                                        &dc_all_pods};

static json_t **get_member(struct dc_wr_related *related, size_t i)
{
    return (json_t **)(void *)((char *)related + reads[i].member);
}

static bool is_workload_list(size_t i)
{
    return reads[i].kind == DC_KUBE_STATEFULSET || reads[i].kind == DC_KUBE_DEPLOYMENT;
}

/* Returns true, and the kind to read, if the restore needs reads[i]. */
static bool is_needed(const json_t *restore, size_t i, enum dc_kube_kind *ret)
{
    *ret = reads[i].kind;
    if (is_workload_list(i))
        return !dc_json_at(restore, "status.phase") &&
               (dc_json_at(restore, "spec.move")
                    ? dc_wr_stops_users(restore)
                    : dc_json_text_is(restore, "spec.target.kind", "PersistentVolumeClaim"));
    if (*ret == DC_KUBE_CLONE || *ret == DC_KUBE_IMPORT)
        return *ret == dc_wr_get_source_kind(restore);
    if (*ret == DC_KUBE_VOLUMEEXPORT)
        return dc_json_at(restore, "spec.backup") != NULL;
    if (*ret == DC_KUBE_PVC && reads[i].name)
        return dc_wr_get_workload_kind(restore, ret);
    return !reads[i].name || dc_json_str(restore, reads[i].name);
}

void dc_wr_read_namespace(struct dc_outcome *out, const json_t *restore)
{
    for (size_t i = 0; i < DC_LEN(reads); i++) {
        struct dc_kube_request request = {
            .verb = reads[i].name ? DC_KUBE_GET : DC_KUBE_LIST,
            .ref = {reads[i].kind,
                    dc_kube_resource(reads[i].kind)->namespaced ? dc_namespace(restore) : NULL,
                    reads[i].name ? dc_json_text_or_empty(restore, reads[i].name) : NULL, NULL},
            .limit = dc_json_at(restore, "status.phase") ? OBJECTS_MAX_BEGUN : OBJECTS_MAX,
            .reader = readers[reads[i].kind],
        };

        if (is_needed(restore, i, &request.ref.kind))
            dc_add_request(out, &request, NULL);
    }
}

/*
 * Stores one response in `related`. Any error but 404 fails the whole read, except that a
 * Namespace we may not read is assumed not to be terminating. Workloads that we may not list
 * are not stopped, so their pods block the restore.
 */
static int store_response(struct dc_wr_related *related, size_t i,
                          const struct dc_answer *reply, struct dc_err *err)
{
    json_t *body = reads[i].name ? reply->body : json_object_get(reply->body, "items");

    if (reply->answer == DC_KUBE_NOT_FOUND ||
        (reply->answer == DC_KUBE_DENIED &&
         (reads[i].kind == DC_KUBE_NAMESPACE || is_workload_list(i))))
        return 0;
    if (reply->answer != DC_KUBE_DONE) {
        *err = reply->err;
        return -1;
    }
    if (dc_json_text_or_empty(reply->body, "metadata.continue")[0])
        return dc_fail(err, DC_EXHAUSTED, 0, "the namespace has more than %zu %s; delete some",
                       json_array_size(body), dc_kube_resource(reads[i].kind)->plural);
    if (!body)
        return dc_fail(err, DC_UNAVAILABLE, 0, "the API server's response about %s is empty",
                       dc_kube_resource(reads[i].kind)->plural);
    *get_member(related, i) = json_incref(body);
    return 0;
}

int dc_wr_store_namespace_responses(struct dc_wr_related *related, const json_t *restore,
                                    const struct dc_view *v, struct dc_err *err)
{
    enum dc_kube_kind kind;

    for (size_t i = 0, n = 0; i < DC_LEN(reads) && n < v->n_answers; i++)
        if (is_needed(restore, i, &kind) &&
            store_response(related, i, &v->answers[n++], err) != 0)
            return -1;
    return 0;
}

/* --- Referenced objects --- */

/* What the response to a request of the second round is needed for. */
enum purpose {
    VOLUME,
    CLAIM_METADATA,
    REVISION,
    UNDO_SNAPSHOT,
    FENCE_POLICY,
    SERVICES,
    NETWORK_POLICIES,
    REFERENCE
};

struct dc_wr_read {
    enum purpose purpose;
    /* For REFERENCE: the entry of the snapshot's status.references that is being checked. */
    json_t *reference;
};

static void read_object(struct dc_outcome *out, struct dc_wr_related *related,
                        const struct dc_kube_request *request, struct dc_wr_read read)
{
    related->reads =
        dc_xreallocarray(related->reads, related->n_reads + 1, sizeof *related->reads);
    related->reads[related->n_reads++] = read;
    dc_add_request(out, request, NULL);
}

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

/* Checks whether the workload's Secrets, ConfigMaps and ServiceAccounts exist. */
static void read_references(struct dc_outcome *out, const json_t *restore,
                            struct dc_wr_related *related)
{
    struct dc_kube_request request = {
        .verb = DC_KUBE_GET, .ref.ns = dc_namespace(restore), .metadata_only = true};
    json_t *reference;
    size_t i;

    if (!dc_wr_get_workload_kind(restore, &request.ref.kind))
        return;
    json_array_foreach (dc_json_at(related->snapshot, "status.references"), i, reference) {
        request.ref.name = dc_json_text_or_empty(reference, "name");
        if (i < DC_WORKLOAD_REFERENCES && find_kind(reference, &request.ref.kind))
            read_object(out, related, &request, (struct dc_wr_read){REFERENCE, reference});
    }
}

static void read_named(struct dc_outcome *out, struct dc_wr_related *related,
                       enum purpose purpose, struct dc_kube_ref ref)
{
    if (ref.name && dc_kube_is_name(ref.name))
        read_object(out, related, &(struct dc_kube_request){.verb = DC_KUBE_GET, .ref = ref},
                    (struct dc_wr_read){purpose, NULL});
}

static void read_volume(struct dc_outcome *out, struct dc_wr_related *related, const char *name)
{
    read_named(out, related, VOLUME, (struct dc_kube_ref){DC_KUBE_PV, NULL, name, NULL});
}

static void read_claim_metadata(struct dc_outcome *out, struct dc_wr_related *related,
                                const json_t *claim)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET, .ref = dc_ref_of(DC_KUBE_PVC, claim), .metadata_only = true};

    read_object(out, related, &request, (struct dc_wr_read){CLAIM_METADATA, NULL});
}

/* Reads the new PVs and, once they matter, the old PVs and the PVCs' field managers. */
static void read_volumes(struct dc_outcome *out, const json_t *restore,
                         struct dc_wr_related *related)
{
    const json_t *claims = related->claims, *volume;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const json_t *old =
            dc_wr_find_by_name(claims, dc_json_text_or_empty(volume, "claimName"));
        const char *name = dc_wr_get_new_pv_name(volume, claims);

        if (dc_group_get_turn(json_object_get(restore, "status"), volume) == DC_GROUP_DONE)
            continue;
        read_volume(out, related, name);
        if (name || dc_json_at(restore, "spec.move"))
            read_volume(out, related, dc_json_str(old, "spec.volumeName"));
        if (name && old)
            read_claim_metadata(out, related, old);
    }
}

/* A workload that does not exist may become a copy, which must not act as the original. */
static void read_network_objects(struct dc_outcome *out, const json_t *restore,
                                 struct dc_wr_related *related)
{
    struct dc_kube_request list = {
        .verb = DC_KUBE_LIST, .ref.ns = dc_namespace(restore), .limit = OBJECTS_MAX_BEGUN};

    if (related->workload || !dc_wr_get_workload_kind(restore, &list.ref.kind))
        return;
    list.ref.kind = DC_KUBE_SERVICE;
    read_object(out, related, &list, (struct dc_wr_read){SERVICES, NULL});
    list.ref.kind = DC_KUBE_NETWORKPOLICY;
    read_object(out, related, &list, (struct dc_wr_read){NETWORK_POLICIES, NULL});
}

/* It does not matter that the source lacks a PVC if its PV turns out to be shared. */
static bool may_be_missing(const json_t *snapshot, const json_t *listing, const char *claim)
{
    return dc_json_find(dc_json_at(snapshot, "status.excludedVolumes"), "name", claim) ||
           strstr(dc_json_text_or_empty(listing, "status.backup.missingVolumes"), claim);
}

static void read_for_new_restore(struct dc_outcome *out, const json_t *restore,
                                 struct dc_wr_related *related)
{
    const json_t *claims = related->claims, *each;
    const json_t *listing = dc_wr_find_listing(restore, related->imports);
    const json_t *taken = listing ? dc_json_at(listing, "status.backup.volumes")
                                  : dc_json_at(related->snapshot, "status.volumes");
    dc_autojson json_t *workload = dc_wr_copy_with_valid_claims(related->workload);
    /* The volumes of a backup go to the PVCs that have their roles. */
    const bool needs_used = dc_json_at(restore, "spec.move") || (listing && workload);
    dc_autojson json_t *used =
        needs_used ? dc_wr_list_target_claims(restore, workload, claims) : NULL;
    size_t i;

    read_references(out, restore, related);
    read_network_objects(out, restore, related);
    json_array_foreach (claims, i, each)
        if (dc_json_strings_contain(used, dc_name(each)) ||
            dc_json_find(taken, "claimName", dc_name(each)) ||
            may_be_missing(related->snapshot, listing, dc_name(each)))
            read_volume(out, related, dc_json_str(each, "spec.volumeName"));
    json_array_foreach (taken, i, each)
        read_volume(out, related, dc_json_str(each, "volumeName"));
    if (dc_json_at(restore, "spec.move"))
        read_named(
            out, related, FENCE_POLICY,
            (struct dc_kube_ref){DC_KUBE_ADMISSIONBINDING, NULL, DC_WR_FENCE_POLICY, NULL});
    /* This comes last, because its response is stored with the objects of the stop. */
    if (dc_workload_is_vm(related->workload))
        dc_read(out, DC_KUBE_MACHINEINSTANCE, dc_namespace(restore),
                dc_name(related->workload));
}

/* The undo snapshot records the template that the pods run until they are stopped. */
static void read_pod_revisions(struct dc_outcome *out, const json_t *restore,
                               struct dc_wr_related *related)
{
    struct dc_kube_ref ref = {dc_workload_get_revision_kind(related->workload),
                              dc_namespace(restore), NULL, NULL};
    const json_t *name;
    size_t i;

    if (!dc_wr_tracks_running_template(restore))
        return;
    dc_autojson json_t *names = dc_workload_list_revisions(related->workload, related->pods);

    json_array_foreach (names, i, name) {
        ref.name = json_string_value(name);
        read_named(out, related, REVISION, ref);
    }
}

void dc_wr_read_referenced_objects(struct dc_outcome *out, const json_t *restore,
                                   struct dc_wr_related *related)
{
    struct dc_kube_ref ref = {DC_KUBE_REVISION, dc_namespace(restore), NULL, NULL};

    if (!dc_json_at(restore, "status.phase")) {
        read_for_new_restore(out, restore, related);
        return;
    }
    read_volumes(out, restore, related);
    read_pod_revisions(out, restore, related);
    for (size_t i = 0; i < DC_WORKLOAD_MATCHERS; i++) {
        ref.name =
            dc_json_str(json_array_get(dc_json_at(restore, "status.revisions"), i), "name");
        read_named(out, related, REVISION, ref);
        /* The undo snapshot records the revisions that the VM has at present. */
        ref.name = dc_workload_revision_name(related->workload, dc_workload_matcher(i));
        read_named(out, related, REVISION, ref);
    }
    ref.kind = DC_KUBE_WORKLOADSNAPSHOT;
    ref.name = dc_json_str(restore, "status.undo.snapshotName");
    read_named(out, related, UNDO_SNAPSHOT, ref);
    dc_stop_read_objects(restore, out);
}

static void add_by_name(json_t **map, json_t *object)
{
    if (!*map)
        *map = json_object();
    (void)json_object_set(*map, dc_name(object), object);
}

static void append_object(json_t **array, json_t *object)
{
    if (!*array)
        *array = json_array();
    (void)json_array_append(*array, object);
}

static void store_object(struct dc_wr_related *related, enum purpose purpose, json_t *object)
{
    if (purpose == VOLUME)
        add_by_name(&related->volumes, object);
    else if (purpose == CLAIM_METADATA)
        add_by_name(&related->claim_metadata, object);
    else if (purpose == REVISION)
        add_by_name(&related->revisions, object);
    else if (purpose == UNDO_SNAPSHOT)
        add_by_name(&related->undo_snapshots, object);
    else
        related->has_fence_policy = true;
}

/* Returns a new reference to the items, or NULL if the list was denied or is incomplete. */
static json_t *get_all_items(const struct dc_answer *a)
{
    return dc_json_text_or_empty(a->body, "metadata.continue")[0]
               ? NULL
               : json_incref(json_object_get(a->body, "items"));
}

/* A referenced object counts as missing only after a 404, not when access is denied. */
int dc_wr_store_referenced_responses(struct dc_wr_related *related, const json_t *restore,
                                     const struct dc_view *v, struct dc_err *err)
{
    const size_t n = DC_MIN(v->n_answers, related->n_reads);

    related->workloads = json_array();
    related->stop_objects = json_array();
    if (dc_stop_store_objects(restore, v->answers + n, v->n_answers - n, related->workloads,
                              related->stop_objects, err) != 0)
        return -1;
    dc_vm_apply_instance(related->workload, related->stop_objects);
    for (size_t i = 0; i < n; i++) {
        const struct dc_answer *a = &v->answers[i];
        const struct dc_wr_read *read = &related->reads[i];

        if (read->purpose == REFERENCE) {
            if (a->answer == DC_KUBE_NOT_FOUND)
                append_object(&related->missing_references, read->reference);
        } else if (read->purpose == SERVICES) {
            related->services = get_all_items(a);
        } else if (read->purpose == NETWORK_POLICIES) {
            related->network_policies = get_all_items(a);
        } else if (a->answer == DC_KUBE_DONE) {
            store_object(related, read->purpose, a->body);
        } else if (a->answer != DC_KUBE_NOT_FOUND) {
            *err = a->err;
            return -1;
        }
    }
    return 0;
}

void dc_wr_related_done(struct dc_wr_related *related)
{
    for (size_t i = 0; i < DC_LEN(reads); i++)
        json_decref(*get_member(related, i));
    json_decref(related->volumes);
    json_decref(related->revisions);
    json_decref(related->undo_snapshots);
    json_decref(related->claim_metadata);
    json_decref(related->workloads);
    json_decref(related->stop_objects);
    json_decref(related->missing_references);
    json_decref(related->pending_volumes);
    json_decref(related->services);
    json_decref(related->network_policies);
    free(related->reads);
    *related = (struct dc_wr_related){0};
}
