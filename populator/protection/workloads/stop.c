// SPDX-License-Identifier: Apache-2.0
/* workloads/stop.c - reads an operation's workloads, scales them down, and scales them up. */
#include "workloads/stop.h"

#include "base/num.h"
#include "runtime/condition.h"
#include "runtime/frame/listed_pods.h"
#include "runtime/stop_names.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

/* --- Reading --- */

void dc_stop_read(const json_t *operation, struct dc_outcome *out)
{
    dc_stop_foreach_record (json_object_get(operation, "status"), record)
        dc_read(out, dc_stop_get_kind(operation, record), dc_namespace(operation),
                dc_json_text_or_empty(dc_stop_get_reference(operation, record), "name"));
    dc_list_pods(out, dc_namespace(operation), &dc_all_pods);
}

/* If only the list of pods has failed, the workloads can still be started. */
void dc_stop_take_responses(struct dc_view *v, struct dc_stop *stop)
{
    const struct dc_answer *pods = &v->answers[v->n_answers - 1];
    dc_autojson json_t *workloads = json_array();

    for (const struct dc_answer *a = v->answers; a < pods; a++)
        if (a->answer != DC_KUBE_NOT_FOUND &&
            (a->answer != DC_KUBE_DONE || json_array_append(workloads, a->body) != 0))
            return;
    stop->workloads = dc_view_hold(v, dc_steal(workloads));
    stop->pods = dc_get_listed_pods(pods);
}

/* --- Observing --- */

const json_t *dc_stop_find_workload(const struct dc_stop *stop, const json_t *record)
{
    if (dc_stop_is_target(record))
        return stop->target;
    const json_t *workload =
        dc_json_find(stop->workloads, "metadata.uid", dc_json_text_or_empty(record, "uid"));

    return dc_json_is_deleting(workload) ? NULL : workload;
}

const json_t *dc_stop_find_owner(const struct dc_stop *stop, const json_t *pod)
{
    dc_stop_foreach_record (dc_stop_get_status(stop), record)
        if (dc_ws_pod_stops_with_workload(pod, dc_stop_find_workload(stop, record)))
            return dc_stop_find_workload(stop, record);
    return NULL;
}

int64_t dc_stop_count_ready_pods(const struct dc_stop *stop, const json_t *workload)
{
    const json_t *pod;
    int64_t n = 0;
    size_t i;

    json_array_foreach (stop->pods, i, pod)
        n += dc_ws_pod_is_replica(pod, workload) && dc_json_has_condition(pod, "Ready");
    return n;
}

/* A restore halts even a VM that is off, because it may replace the VM's definition. */
static bool needs_stop(const json_t *workload, const json_t *record)
{
    return dc_stop_is_target(record) ? dc_workload_count_replicas(workload) > 0
                                     : dc_workload_is_running(workload);
}

static bool deletes_claims(const json_t *workload)
{
    return dc_json_text_is(workload, DC_WHEN_SCALED, "Delete");
}

static bool is_deleting_claims_on_scale_again(const json_t *workload, const json_t *record)
{
    return dc_json_str(record, "whenScaled") && deletes_claims(workload);
}

static int64_t count_wanted_replicas(const struct dc_stop *stop, const json_t *record)
{
    return stop->stays_down ? 0 : dc_json_int(record, "replicas");
}

static bool needs_start(const struct dc_stop *stop, const json_t *workload,
                        const json_t *record)
{
    return workload &&
           (dc_workload_count_replicas(workload) < count_wanted_replicas(stop, record) ||
            (dc_json_str(record, "whenScaled") && !deletes_claims(workload)));
}

struct dc_stop_state dc_stop_observe(const struct dc_stop *stop)
{
    struct dc_stop_state s = {0};

    dc_stop_foreach_record (dc_stop_get_status(stop), record) {
        const json_t *workload = dc_stop_find_workload(stop, record);
        const int64_t replicas = dc_json_int(record, "replicas");
        const bool has_changed =
            dc_json_int(workload, "metadata.generation") != dc_json_int(record, "generation");
        /* A StatefulSet stops its replicas one after the other. */
        const int64_t grace_s =
            replicas *
            dc_json_int(workload, "spec.template.spec.terminationGracePeriodSeconds");

        s.needs_stop |= needs_stop(workload, record);
        s.runs |= dc_workload_is_running(workload);
        s.needs_start |= needs_start(stop, workload, record);
        s.deletes_claims |= deletes_claims(workload);
        s.deletes_claims_again |= is_deleting_claims_on_scale_again(workload, record);
        s.has_changed |= has_changed;
        s.grace_s = DC_MAX(s.grace_s, grace_s);
        /* A VM with the run strategy Manual starts without a change of its generation. */
        if (dc_workload_is_running(workload) && (has_changed || replicas == 0))
            s.restarted = dc_name(workload);
    }
    return s;
}

/* --- Stopping and starting --- */

static bool update_record(json_t *record, const struct dc_stop *stop)
{
    const json_t *workload = dc_stop_find_workload(stop, record);
    const int64_t ready = dc_stop_count_ready_pods(stop, workload);

    if (!needs_stop(workload, record))
        return dc_json_put(record, "replicas", json_integer(0));
    /* A VM with the run strategy Manual stays off afterwards. */
    return dc_workload_record_run_state(record, workload) &&
           (ready == 0 || dc_json_text_is(record, "runStrategy", "Manual") ||
            dc_json_put(record, "readyReplicas", json_integer(ready)));
}

bool dc_stop_record_when_scaled(json_t *status, const struct dc_stop *stop)
{
    dc_stop_foreach_record (status, record) {
        const json_t *workload = dc_stop_find_workload(stop, record);

        if (needs_stop(workload, record) && !dc_workload_record_when_scaled(record, workload))
            return false;
    }
    return true;
}

bool dc_stop_begin(json_t *status, const struct dc_stop *stop, const char *warning,
                   const char *now)
{
    dc_stop_foreach_record (status, record)
        if (!update_record(record, stop))
            return false;
    return dc_stop_record_when_scaled(status, stop) &&
           dc_json_put(dc_stop_get_section(status), "stopTime", json_string(now)) &&
           (!warning[0] || dc_json_put(status, "startWarning", json_string(warning))) &&
           dc_json_put(status, "stopped", json_true());
}

void dc_stop_scale_down(const struct dc_stop *stop, struct dc_outcome *out)
{
    dc_stop_foreach_record (dc_stop_get_status(stop), record) {
        const json_t *workload = dc_stop_find_workload(stop, record);

        if (needs_stop(workload, record) || is_deleting_claims_on_scale_again(workload, record))
            dc_workload_stop(out, dc_stop_get_kind(stop->operation, record), workload);
    }
}

void dc_stop_scale_up(const struct dc_stop *stop, struct dc_outcome *out)
{
    dc_stop_foreach_record (dc_stop_get_status(stop), record) {
        const json_t *workload = dc_stop_find_workload(stop, record);

        if (needs_start(stop, workload, record))
            dc_workload_start(out, dc_stop_get_kind(stop->operation, record), workload, record,
                              count_wanted_replicas(stop, record));
    }
}

bool dc_stop_end(json_t *status, const char *now)
{
    (void)json_object_set_new(status, "stopped", json_false()); /* The key exists. */
    dc_stop_foreach_record (status, record)
        if (json_object_get(record, "readyReplicas"))
            return dc_condition_put(status, DC_WORKLOAD_READY, "Unknown", DC_PODS_STARTING,
                                    "waiting for the pods to become Ready", now);
    return true;
}
