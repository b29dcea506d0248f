// SPDX-License-Identifier: Apache-2.0
/* workloads/stop_reads.c - reads the objects behind a stop from the API server. */
#include "workloads/stop.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "kube/parse_object.h"
#include "kube/response_status.h"
#include "runtime/frame/listed_pods.h"
#include "runtime/stop_names.h"
#include "workloads/vm_checks.h"

#define OBJECTS_MAX 20000
#define KIND_SIZE   64

/* --- Requests --- */

/* Most ReplicaSets are a Deployment's history. */
static int read_active_replica_set(const void *arg, struct dc_json_span text, json_t **ret,
                                   struct dc_err *err)
{
    const struct dc_json_span replicas =
        dc_span_member(dc_span_member(text, "spec"), "replicas");
    const struct dc_json_span annotations =
        dc_span_member(dc_span_member(text, "metadata"), "annotations");

    (void)arg;
    *ret = NULL;
    if (replicas.len == 1 && replicas.at[0] == '0' &&
        !dc_span_member(annotations, DC_ANNOTATION_STOPPED_BY).at)
        return 0;
    return dc_kube_parse(text.at, text.len, ret, err);
}

/* Keeps a pod with all its containers, unless its owner is a built-in workload. */
static int read_pod_without_template(const void *arg, struct dc_json_span text, json_t **ret,
                                     struct dc_err *err)
{
    const struct dc_json_span owners =
        dc_span_member(dc_span_member(text, "metadata"), "ownerReferences");

    (void)arg;
    *ret = NULL;
    for (struct dc_json_span owner = {0}; dc_span_next(owners, &owner);) {
        const struct dc_json_span version = dc_span_member(owner, "apiVersion");

        if (!dc_span_is(version, "apps/v1") && !dc_span_is(version, "batch/v1"))
            return dc_kube_parse(text.at, text.len, ret, err);
    }
    return 0;
}

static void list_objects(const json_t *operation, enum dc_kube_kind kind,
                         const struct dc_kube_reader *reader, struct dc_outcome *out)
{
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref = {kind, dc_namespace(operation), NULL, NULL},
                                         .limit = OBJECTS_MAX,
                                         .reader = reader};

    dc_add_request(out, &list, NULL);
}

struct record_kinds {
    bool has_pods, has_stateful_sets, has_replica_sets, has_operators;
};

static struct record_kinds find_kinds(const json_t *operation)
{
    struct record_kinds k = {0};

    dc_stop_foreach_record (json_object_get(operation, "status"), record) {
        const json_t *reference = dc_stop_get_reference(operation, record);

        if (dc_json_text_is(reference, "kind", "VirtualMachine"))
            continue;
        k.has_pods = true;
        if (dc_json_text_is(reference, "kind", "StatefulSet"))
            k.has_stateful_sets = true;
        else if (dc_stop_is_foreign(record) &&
                 !dc_json_text_is(record, "kind", "ReplicaSet.apps"))
            k.has_operators = true;
        else
            k.has_replica_sets = true;
    }
    return k;
}

static void read_related(const json_t *operation, struct dc_outcome *out)
{
    static const struct dc_kube_reader active_sets = {read_active_replica_set, NULL};
    static const struct dc_kube_reader whole_pods = {read_pod_without_template, NULL};
    const struct record_kinds k = find_kinds(operation);

    if (k.has_replica_sets)
        list_objects(operation, DC_KUBE_REPLICASET, &active_sets, out);
    if (dc_stop_replaces_data(operation) || !k.has_pods)
        return;
    list_objects(operation, DC_KUBE_BUDGET, NULL, out);
    if (dc_json_bool(operation, "status.stopped"))
        return;
    if (k.has_stateful_sets)
        list_objects(operation, DC_KUBE_REVISION, NULL, out);
    if (k.has_operators)
        list_objects(operation, DC_KUBE_POD, &whole_pods, out);
}

void dc_stop_read_objects(const json_t *operation, struct dc_outcome *out)
{
    dc_stop_foreach_record (json_object_get(operation, "status"), record) {
        const enum dc_kube_kind kind = dc_stop_get_kind(operation, record);
        const char *name =
            dc_json_text_or_empty(dc_stop_get_reference(operation, record), "name");

        if (!dc_stop_is_target(record) && !dc_stop_is_foreign(record))
            dc_read(out, kind, dc_namespace(operation), name);
        if (kind == DC_KUBE_VIRTUALMACHINE)
            dc_read(out, DC_KUBE_MACHINEINSTANCE, dc_namespace(operation), name);
    }
    if (dc_stop_is_permitted(operation) &&
        (dc_json_text_is(operation, "status.phase", "InProgress") ||
         dc_json_bool(operation, "status.stopped")))
        read_related(operation, out);
}

/*
 * A snapshot's deletion lifts its fence, and so does the removal of a label. An eviction has no
 * precondition on either, so these reads update the cache before the next one is decided. A
 * restore reads itself and its namespace in every round.
 */
static void refresh_fence_objects(const json_t *operation, struct dc_outcome *out)
{
    if (!dc_json_at(operation, "spec.source") || !dc_stop_is_held(operation))
        return;
    dc_read(out, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(operation), dc_name(operation));
    dc_read(out, DC_KUBE_NAMESPACE, NULL, dc_namespace(operation));
}

void dc_stop_read(const json_t *operation, struct dc_outcome *out)
{
    const json_t *first = dc_stop_get_next_record(json_object_get(operation, "status"), NULL);

    if (first && dc_stop_is_target(first))
        dc_read(out, dc_stop_get_kind(operation, first), dc_namespace(operation),
                dc_json_text_or_empty(operation, "spec.target.name"));
    dc_stop_read_objects(operation, out);
    refresh_fence_objects(operation, out);
    dc_list_pods(out, dc_namespace(operation), &dc_all_pods);
}

/* --- Responses --- */

static void store_object(json_t *workloads, json_t *related, json_t *body)
{
    char kind[KIND_SIZE];

    (void)snprintf(kind, sizeof kind, "%s", dc_json_text_or_empty(body, "kind"));
    if (dc_ends_with(kind, "List")) {
        kind[strlen(kind) - strlen("List")] = '\0';
        dc_stop_append_items(related, kind, json_object_get(body, "items"));
    } else if (strcmp(kind, "WorkloadSnapshot") != 0 && strcmp(kind, "Namespace") != 0) {
        (void)json_array_append(
            strcmp(kind, "VirtualMachineInstance") == 0 ? related : workloads, body);
    }
}

/*
 * The controller may get workloads in every namespace, but list objects only with the role
 * decant-restores. Without that, its writes are denied too, and report the remedy.
 */
static bool is_denied_list(const struct dc_answer *a)
{
    return dc_kube_status_is_rbac_denial(a->body) && !dc_json_str(a->body, "details.name");
}

int dc_stop_store_objects(const json_t *operation, const struct dc_answer *answers, size_t n,
                          json_t *workloads, json_t *related, struct dc_err *err)
{
    json_t *workload;
    size_t i;

    dc_stop_add_foreign_workloads(json_object_get(operation, "status"), workloads);
    for (const struct dc_answer *a = answers; a < answers + n; a++) {
        if (a->answer == DC_KUBE_DONE) {
            store_object(workloads, related, a->body);
        } else if (a->answer != DC_KUBE_NOT_FOUND && !is_denied_list(a)) {
            *err = a->err;
            return -1;
        }
    }
    json_array_foreach (workloads, i, workload)
        dc_vm_apply_instance(workload, related);
    return 0;
}

/* If only the list of pods has failed, the workloads can still be started. */
void dc_stop_take_responses(struct dc_view *v, struct dc_stop *stop)
{
    dc_autojson json_t *workloads = json_array(), *related = json_array();
    struct dc_err logged = {0}; /* The runtime has logged it, and backs off. */

    if (dc_stop_store_objects(stop->operation, v->answers, v->n_answers - 1, workloads, related,
                              &logged) != 0)
        return;
    stop->workloads = dc_view_hold(v, dc_steal(workloads));
    stop->related = dc_view_hold(v, dc_steal(related));
    stop->pods = dc_get_listed_pods(&v->answers[v->n_answers - 1]);
}

const json_t *dc_stop_find_related(const struct dc_stop *stop, enum dc_kube_kind kind,
                                   const char *name)
{
    const json_t *object;
    size_t i;

    json_array_foreach (stop->related, i, object)
        if (dc_json_text_is(object, "kind", dc_kube_resource(kind)->kind) &&
            strcmp(dc_name(object), name) == 0)
            return object;
    return NULL;
}
