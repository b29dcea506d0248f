// SPDX-License-Identifier: Apache-2.0
/* workloads/stop.c - removes the pods of an operation, and has them created again. */
#include "workloads/stop.h"

#include "base/num.h"
#include "runtime/condition.h"
#include "runtime/stop_names.h"
#include "runtime/storage/storage_class.h"
#include "workloads/budgets.h"
#include "workloads/groups.h"
#include "workloads/read_only_users.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

/* --- Workloads that are halted or scaled --- */

static bool deletes_claims(const json_t *workload)
{
    return dc_json_text_is(workload, DC_WHEN_SCALED, "Delete");
}

static bool is_deleting_claims_on_scale_again(const json_t *workload, const json_t *record)
{
    return dc_json_str(record, "whenScaled") && deletes_claims(workload);
}

static bool needs_scale_down(const struct dc_stop *stop, const json_t *record)
{
    return dc_stop_changes_spec(stop, record) &&
           dc_workload_is_running(dc_stop_find_workload(stop, record));
}

static int64_t count_wanted_replicas(const struct dc_stop *stop, const json_t *record)
{
    return stop->stays_down ? 0 : dc_json_int(record, "replicas");
}

static bool needs_scale_up(const struct dc_stop *stop, const json_t *record)
{
    const json_t *workload = dc_stop_find_workload(stop, record);

    return workload &&
           (dc_workload_count_replicas(workload) < count_wanted_replicas(stop, record) ||
            (dc_json_str(record, "whenScaled") && !deletes_claims(workload)));
}

/*
 * --- Waking the controllers of evicted pods ---
 *
 * While the fence denies its pods, a StatefulSet or ReplicaSet retries less and less often, but
 * it reacts to any change of itself at once. So it has an annotation for as long as it is
 * stopped, whose removal ends the backoff.
 */

static bool is_marked(const struct dc_stop *stop, const json_t *object)
{
    return dc_annotation_equals(object, DC_ANNOTATION_STOPPED_BY, dc_name(stop->operation));
}

static bool is_workload_or_its_set(const json_t *object, const json_t *workload)
{
    return dc_json_is_same_object(object, workload) || dc_is_owned_by(object, workload);
}

static bool needs_mark(const struct dc_stop *stop, const json_t *object)
{
    const json_t *record = dc_stop_find_record(stop, object, is_workload_or_its_set);

    return record && !dc_stop_changes_spec(stop, record) && !is_marked(stop, object) &&
           dc_json_int(object, "spec.replicas") > 0;
}

/* Returns whether the object is to be changed, and adds the request unless `out` is NULL. */
static bool mark_object(const struct dc_stop *stop, const json_t *object,
                        enum dc_kube_kind kind, bool adds, struct dc_outcome *out)
{
    if (!dc_json_text_is(object, "kind", dc_kube_resource(kind)->kind) ||
        !(adds ? needs_mark(stop, object) : is_marked(stop, object)))
        return false;
    if (out)
        dc_merge(out, kind, object,
                 json_pack("{s{s{ss?}}}", "metadata", "annotations", DC_ANNOTATION_STOPPED_BY,
                           adds ? dc_name(stop->operation) : NULL));
    return true;
}

static bool mark_controllers(const struct dc_stop *stop, bool adds, struct dc_outcome *out)
{
    bool is_due = mark_object(stop, stop->target, DC_KUBE_STATEFULSET, adds, out);
    const json_t *object;
    size_t i;

    json_array_foreach (stop->workloads, i, object)
        is_due |= mark_object(stop, object, DC_KUBE_STATEFULSET, adds, out);
    json_array_foreach (stop->related, i, object)
        is_due |= mark_object(stop, object, DC_KUBE_REPLICASET, adds, out);
    return is_due;
}

/* --- Observing --- */

static void observe_record(const struct dc_stop *stop, const json_t *record,
                           struct dc_stop_state *s)
{
    const json_t *workload = dc_stop_find_workload(stop, record);
    const bool has_changed =
        dc_json_int(workload, "metadata.generation") != dc_json_int(record, "generation");

    s->needs_stop |= needs_scale_down(stop, record) ||
                     (workload && !dc_json_bool(stop->operation, "status.stopped"));
    s->runs |= dc_workload_is_running(workload);
    s->needs_start |= needs_scale_up(stop, record);
    s->deletes_claims |= deletes_claims(workload);
    s->deletes_claims_again |= is_deleting_claims_on_scale_again(workload, record);
    s->has_changed |= has_changed;
    /* A VM with the run strategy Manual starts without a change of its generation. */
    if (needs_scale_down(stop, record) && (has_changed || dc_json_int(record, "replicas") == 0))
        s->restarted = dc_name(workload);
}

struct dc_stop_state dc_stop_observe(const struct dc_stop *stop)
{
    struct dc_stop_state s = {.needs_stop = mark_controllers(stop, true, NULL),
                              .needs_start = mark_controllers(stop, false, NULL)};
    const json_t *pod;
    size_t i;

    dc_stop_foreach_record (dc_stop_get_status(stop), record)
        observe_record(stop, record, &s);
    json_array_foreach (stop->pods, i, pod) {
        if (!dc_stop_ends_pod(stop, pod))
            continue;
        s.needs_stop |= dc_stop_must_remove_pod(stop, pod);
        s.grace_s = DC_MAX(s.grace_s, dc_json_int(pod, "spec.terminationGracePeriodSeconds"));
    }
    return s;
}

/* --- The records --- */

/* `stop` has the status from before the stop, and `record` belongs to the next one. */
static void reset_record(json_t *record, const struct dc_stop *stop)
{
    const json_t *workload = dc_stop_find_workload(stop, record);
    const int64_t ready = dc_stop_count_ready_pods(stop, workload);

    (void)json_object_del(record, "whenScaled"); /* These may be absent. */
    (void)json_object_del(record, "readyReplicas");
    (void)dc_json_put(record, "replicas", json_integer(0));
    /* A VM with the run strategy Manual stays off afterwards. */
    if (ready > 0 && !dc_json_text_is(workload, "spec.runStrategy", "Manual"))
        (void)dc_json_put(record, "readyReplicas", json_integer(ready));
}

void dc_stop_record_changes(json_t *status, const struct dc_stop *stop)
{
    dc_stop_foreach_record (status, record) {
        const json_t *workload = dc_stop_find_workload(stop, record);

        if (!needs_scale_down(stop, record))
            continue;
        if (dc_json_int(record, "replicas") == 0)
            dc_workload_record_run_state(record, workload);
        dc_workload_record_when_scaled(record, workload);
    }
}

/* The later groups of an operation check that these pods have come back as they were. */
static void record_revisions(json_t *status, const struct dc_stop *stop)
{
    const json_t *pod;
    json_t *volume;
    size_t i, k;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        if (dc_group_get_turn(status, volume) != DC_GROUP_CURRENT)
            continue;
        json_array_foreach (stop->pods, k, pod)
            if (dc_json_label(pod, DC_LABEL_REVISION) && dc_stop_is_blocked_by(volume, pod))
                (void)dc_json_put(volume, "podRevision",
                                  json_string(dc_json_label(pod, DC_LABEL_REVISION)));
    }
}

void dc_stop_begin(json_t *status, const struct dc_stop *stop, const char *warning,
                   const char *now)
{
    json_t *section = dc_stop_get_section(status);

    dc_stop_foreach_record (status, record)
        reset_record(record, stop);
    dc_condition_remove(status, DC_WORKLOAD_READY);
    (void)json_object_del(section, "deletesPods"); /* May be absent. */
    dc_stop_record_changes(status, stop);
    if (dc_group_has_next(status))
        record_revisions(status, stop);
    if (dc_budgets_judge(stop).prevent_eviction)
        (void)dc_json_put(section, "deletesPods", json_true());
    (void)dc_json_put(section, "stopTime", json_string(now));
    (void)dc_json_put(status, "stopped", json_true());
    if (warning[0])
        (void)dc_json_put(status, "startWarning", json_string(warning));
}

void dc_stop_end(json_t *status, const char *now)
{
    (void)dc_json_put(status, "stopped", json_false());
    dc_stop_foreach_record (status, record)
        if (json_object_get(record, "readyReplicas"))
            (void)dc_condition_put(status, DC_WORKLOAD_READY, "Unknown", DC_PODS_STARTING,
                                   "waiting for the pods to become Ready", now);
}

/* --- Requests --- */

/* A dry run deletes, because a budget would answer for this moment only. */
static bool evicts_pods(const struct dc_stop *stop)
{
    return dc_json_bool(stop->operation, "status.stopped") &&
           !dc_stop_replaces_data(stop->operation) &&
           !dc_json_bool(dc_stop_get_section(dc_stop_get_status(stop)), "deletesPods");
}

static void evict_pod(const json_t *pod, struct dc_outcome *out)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {DC_KUBE_POD, dc_namespace(pod), dc_name(pod), "eviction"}};

    dc_add_request(out, &request,
                   json_pack("{ss ss s{ss ss} s{s{ss}}}", "apiVersion", "policy/v1", "kind",
                             "Eviction", "metadata", "name", dc_name(pod), "namespace",
                             dc_namespace(pod), "deleteOptions", "preconditions", "uid",
                             dc_uid(pod)));
}

void dc_stop_workloads(const struct dc_stop *stop, struct dc_outcome *out)
{
    const json_t *pod;
    size_t i;

    dc_stop_foreach_record (dc_stop_get_status(stop), record) {
        const json_t *workload = dc_stop_find_workload(stop, record);

        if (needs_scale_down(stop, record) ||
            (dc_stop_changes_spec(stop, record) &&
             is_deleting_claims_on_scale_again(workload, record)))
            dc_workload_stop(out, dc_stop_get_kind(stop->operation, record), workload);
    }
    (void)mark_controllers(stop, true, out);
    json_array_foreach (stop->pods, i, pod) {
        if (!dc_stop_must_remove_pod(stop, pod))
            continue;
        if (evicts_pods(stop) && dc_workload_is_running(dc_stop_find_owner(stop, pod)))
            evict_pod(pod, out);
        else
            dc_delete(out, DC_KUBE_POD, pod);
    }
}

void dc_stop_start_workloads(const struct dc_stop *stop, struct dc_outcome *out)
{
    dc_stop_foreach_record (dc_stop_get_status(stop), record)
        if (needs_scale_up(stop, record))
            dc_workload_start(out, dc_stop_get_kind(stop->operation, record),
                              dc_stop_find_workload(stop, record), record,
                              count_wanted_replicas(stop, record));
    /* A scaling request is valid for one version of its workload. */
    if (out->n_requests == 0)
        (void)mark_controllers(stop, false, out);
}
