// SPDX-License-Identifier: Apache-2.0
/* sim/stops.c - the invariants of stops, and the stops that release 0.6.0 left in progress. */
#include "sim/stops.h"

#include <string.h>

#include "base/num.h"
#include "runtime/move_names.h"
#include "runtime/stop_names.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/readers.h"
#include "sim/neighbours/storage.h"
#include "workloads/run_state.h"
#include "workloads/stop.h"

static const int operation_kinds[] = {DC_KUBE_WORKLOADSNAPSHOT, DC_KUBE_WORKLOADRESTORE};
static const int workload_kinds[] = {DC_KUBE_STATEFULSET, DC_KUBE_DEPLOYMENT,
                                     DC_KUBE_REPLICASET};

static struct {
    bool may_scale, allows_pods;
} observer;

void sim_allow_stops(const char *ns)
{
    sim_create(
        "{kind: RoleBinding, metadata: {namespace: %s, name: restores}, roleRef: "
        "{apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: decant-restores}, "
        "subjects: [{kind: ServiceAccount, namespace: decant-system, name: "
        "decant-controller}]}",
        ns);
}

/* --- Pods --- */

static bool belongs_to_workload(const json_t *pod)
{
    return dc_json_at(pod, "metadata.ownerReferences") && !sim_is_reader(pod) &&
           strncmp(sim_namespace(pod), "decant-", strlen("decant-")) != 0;
}

static bool is_running(const json_t *pod)
{
    return dc_json_text_is(pod, "status.phase", "Running");
}

static bool uses_volume(const json_t *pod, const json_t *volume)
{
    return dc_json_find(dc_json_at(pod, "spec.volumes"), "persistentVolumeClaim.claimName",
                        dc_json_text_or_empty(volume, "claimName")) != NULL;
}

bool sim_stops_pod(const struct sim_change *change)
{
    return change->kind == DC_KUBE_POD && is_running(change->before) &&
           !dc_json_is_deleting(change->before) && belongs_to_workload(change->before) &&
           (!change->after || dc_json_is_deleting(change->after));
}

/* --- Invariants --- */

static bool has_labels(const json_t *operation)
{
    return dc_json_label(operation, DC_LABEL_STOPPING) &&
           dc_json_label(sim_get(DC_KUBE_NAMESPACE, NULL, sim_namespace(operation)),
                         DC_LABEL_STOPPING);
}

/* `volume` is an entry of status.volumes. */
static bool is_fenced(const json_t *operation, const json_t *volume)
{
    const json_t *section = dc_stop_get_section(json_object_get(operation, "status"));

    return dc_stop_is_held(operation) && has_labels(operation) &&
           dc_json_int(volume, "group") == dc_json_int(section, "group");
}

static bool has_fenced_pod(const json_t *operation, const json_t *pod)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(operation, "status.volumes"), i, volume)
        if (is_fenced(operation, volume) && (observer.may_scale || uses_volume(pod, volume)))
            return true;
    return false;
}

static void check_removal(const json_t *pod)
{
    for (size_t i = 0; i < DC_LEN(operation_kinds); i++)
        sim_each (operation, operation_kinds[i], sim_namespace(pod))
            if (has_fenced_pod(operation, pod))
                return;
    sim_fail("I30: pod %s is removed, but none of its PVCs is fenced", sim_name(pod));
}

static bool is_being_written(const json_t *copy)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    const json_t *claim =
        sim_get(DC_KUBE_PVC, "decant-volumes", dc_temporary_pvc_name(sim_uid(copy), name));

    return sim_get_handle(claim) && sim_is_being_written(sim_get_handle(claim));
}

static bool resumes_copy(const struct sim_change *change, const json_t *copy)
{
    return change->after == copy && strcmp(change->by, "controller") == 0 &&
           dc_json_annotation(change->before, DC_ANNOTATION_COPY_PAUSED) &&
           !dc_json_annotation(copy, DC_ANNOTATION_COPY_PAUSED);
}

static void check_copy(const struct sim_change *change, const json_t *operation,
                       const json_t *volume)
{
    const char *ns = sim_namespace(operation), *claim = dc_json_str(volume, "claimName");
    const json_t *copy = sim_get(DC_KUBE_PVC, ns, dc_json_str(volume, "copyName"));

    if (!copy)
        return;
    const bool resumes = resumes_copy(change, copy);
    /* Pods may start as soon as a copy is given up. */
    const bool is_copied = is_fenced(operation, volume) && !dc_json_is_deleting(operation) &&
                           dc_json_text_is(operation, "status.phase", "InProgress") &&
                           is_being_written(copy);

    sim_require(!resumes || is_fenced(operation, volume),
                "I30: the copy of %s resumes without a fence", claim);
    sim_each (pod, DC_KUBE_POD, ns) {
        if (!is_running(pod) || !belongs_to_workload(pod) || !uses_volume(pod, volume))
            continue;
        sim_require(!resumes || dc_json_is_deleting(pod),
                    "I30: the copy of %s resumes before pod %s is evicted", claim,
                    sim_name(pod));
        sim_require(!is_copied, "I30: pod %s runs while %s is copied", sim_name(pod), claim);
    }
}

static void check_copies(const struct sim_change *change, const json_t *operation)
{
    const json_t *volume;
    size_t i;

    if (dc_json_at(operation, "spec.move") || dc_json_at(operation, "status.copy"))
        json_array_foreach (dc_json_at(operation, "status.volumes"), i, volume)
            check_copy(change, operation, volume);
}

static bool restores_template(const json_t *restore)
{
    const json_t *wanted = dc_json_at(restore, "status.workload");
    const int kind = dc_json_text_is(wanted, "kind", "Deployment") ? DC_KUBE_DEPLOYMENT
                                                                   : DC_KUBE_STATEFULSET;
    const json_t *workload =
        sim_get(kind, sim_namespace(restore), dc_json_str(restore, "spec.target.name"));

    return wanted && workload && !dc_json_at(restore, "status.operation") &&
           !sim_equal(wanted, workload, "spec.template");
}

static const json_t *get_other_annotations(const json_t *workload)
{
    json_t *others = sim_keep(json_object());

    (void)json_object_update(others, dc_json_at(workload, "metadata.annotations"));
    (void)json_object_del(others, DC_ANNOTATION_STOPPED_BY);
    return others;
}

static void check_workload(const json_t *before, const json_t *after)
{
    sim_require(
        observer.may_scale ||
            (sim_equal(before, after, "spec") && sim_equal(before, after, "metadata.labels") &&
             json_equal(get_other_annotations(before), get_other_annotations(after))),
        "I30: the controller has changed %s %s", dc_json_str(before, "kind"), sim_name(before));
}

static void check_own_change(const struct sim_change *change)
{
    if (sim_stops_pod(change))
        check_removal(change->before);
    if (change->kind == DC_KUBE_WORKLOADRESTORE && change->after)
        observer.may_scale |= restores_template(change->after);
    for (size_t i = 0; i < DC_LEN(workload_kinds); i++)
        if (change->kind == workload_kinds[i] && change->before)
            check_workload(change->before, change->after);
}

static void check_change(const struct sim_change *change)
{
    if (strcmp(change->by, "controller") == 0)
        check_own_change(change);
    for (size_t i = 0; i < DC_LEN(operation_kinds) && !observer.allows_pods; i++)
        sim_each (operation, operation_kinds[i], NULL)
            check_copies(change, operation);
}

static void reset_observer(void)
{
    observer = (typeof(observer)){0};
}

const struct sim_neighbour sim_stop_observer = {
    .name = "stop observer", .changed = check_change, .begin = reset_observer};

void sim_allow_pods_during_copies(void)
{
    observer.allows_pods = true;
}

/* --- Labels and annotations --- */

static const json_t *find_labelled_object(const char *ns)
{
    const json_t *namespace = sim_get(DC_KUBE_NAMESPACE, NULL, ns);

    for (size_t i = 0; i < DC_LEN(operation_kinds); i++)
        sim_each (operation, operation_kinds[i], ns)
            if (dc_json_label(operation, DC_LABEL_STOPPING))
                return operation;
    return dc_json_label(namespace, DC_LABEL_STOPPING) ? namespace : NULL;
}

static const json_t *find_annotated_workload(const char *ns)
{
    for (size_t i = 0; i < DC_LEN(workload_kinds); i++)
        sim_each (workload, workload_kinds[i], ns)
            if (dc_json_annotation(workload, DC_ANNOTATION_STOPPED_BY))
                return workload;
    return NULL;
}

void sim_await_fence(const json_t *operation)
{
    sim_await(has_labels(sim_latest(operation)) ||
              !dc_json_bool(sim_latest(operation), "status.stopped"));
}

void sim_await_no_trace_of_stops(const char *ns)
{
    sim_await(!find_annotated_workload(ns));
    sim_await(!find_labelled_object(ns));
}

/* --- Release 0.6.0 --- */

/* Returns NULL for a VM. */
static const json_t *get_scalable_workload(const json_t *operation, const json_t *record)
{
    const int kind = dc_stop_get_kind(operation, record);

    return kind == DC_KUBE_VIRTUALMACHINE
               ? NULL
               : sim_get(kind, sim_namespace(operation),
                         dc_json_str(dc_stop_get_reference(operation, record), "name"));
}

static void record_replicas(json_t *record, const json_t *workload)
{
    sim_put(record, "replicas", json_integer(dc_json_int(workload, "spec.replicas")));
    if (dc_json_text_is(workload, DC_WHEN_SCALED, "Delete"))
        sim_put(record, "whenScaled", json_string("Delete"));
}

/* A move resumed all its copies as soon as it had raised the fence. */
static void convert_volume(const json_t *operation, json_t *volume)
{
    const json_t *copy =
        sim_get(DC_KUBE_PVC, sim_namespace(operation), dc_json_str(volume, "copyName"));

    sim_put(volume, "group", NULL);
    sim_put(volume, "podRevision", NULL);
    if (dc_json_at(operation, "spec.move") &&
        dc_json_annotation(copy, DC_ANNOTATION_COPY_PAUSED))
        sim_patch(copy, "{metadata: {annotations: {" DC_ANNOTATION_COPY_PAUSED ": null}}}");
}

void sim_record_stop_as_released(const json_t *operation)
{
    operation = sim_latest(operation);
    json_t *status = sim_keep(json_deep_copy(json_object_get(operation, "status"))), *volume;
    const char *ns = sim_namespace(operation);
    size_t i;

    sim_require(!sim_runtime() && dc_json_bool(status, "stopped"), "no stop is interrupted");
    observer.may_scale = true;
    dc_stop_foreach_record (status, record)
        if (get_scalable_workload(operation, record))
            record_replicas(record, get_scalable_workload(operation, record));
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        convert_volume(operation, volume);
    sim_put(dc_stop_get_section(status), "group", json_null());
    sim_put(dc_stop_get_section(status), "deletesPods", json_null());
    sim_patch_status(operation, "%s", sim_dump(status));
    while (find_labelled_object(ns))
        sim_patch(find_labelled_object(ns),
                  "{metadata: {labels: {" DC_LABEL_STOPPING ": null}}}");
    while (find_annotated_workload(ns))
        sim_patch(find_annotated_workload(ns),
                  "{metadata: {annotations: {" DC_ANNOTATION_STOPPED_BY ": null}}}");
}

void sim_scale_recorded_workloads(const json_t *operation)
{
    operation = sim_latest(operation);
    dc_stop_foreach_record (json_object_get(operation, "status"), record)
        if (get_scalable_workload(operation, record))
            sim_patch(get_scalable_workload(operation, record), "{spec: {replicas: 0%s}}",
                      dc_json_str(record, "whenScaled")
                          ? ", persistentVolumeClaimRetentionPolicy: {whenScaled: Retain}"
                          : "");
}
