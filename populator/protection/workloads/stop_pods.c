// SPDX-License-Identifier: Apache-2.0
/* workloads/stop_pods.c - decides which pods an operation stops. Pure functions. */
#include "workloads/stop.h"

#include "workloads/groups.h"
#include "workloads/read_only_users.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

const json_t *dc_stop_find_workload(const struct dc_stop *stop, const json_t *record)
{
    if (dc_stop_is_target(record))
        return stop->target;
    const json_t *workload =
        dc_json_find(stop->workloads, "metadata.uid", dc_json_text_or_empty(record, "uid"));

    return dc_json_is_deleting(workload) ? NULL : workload;
}

/* This runs for every pod, so it passes over the workloads only once. */
const json_t *dc_stop_find_record(const struct dc_stop *stop, const json_t *object,
                                  bool (*belongs_to)(const json_t *object,
                                                     const json_t *workload))
{
    const json_t *status = dc_stop_get_status(stop), *workload;
    const json_t *first = dc_stop_get_next_record(status, NULL);
    size_t i;

    if (dc_stop_is_target(first))
        return belongs_to(object, stop->target) ? first : NULL;
    json_array_foreach (stop->workloads, i, workload)
        if (belongs_to(object, workload) && !dc_json_is_deleting(workload))
            return dc_json_find(json_object_get(dc_stop_get_section(status), "workloads"),
                                "uid", dc_uid(workload));
    return NULL;
}

static const json_t *find_record(const struct dc_stop *stop, const json_t *pod)
{
    return dc_stop_find_record(stop, dc_workload_resolve_hotplug_pod(pod, stop->pods),
                               dc_workload_pod_stops_with_workload);
}

const json_t *dc_stop_find_owner(const struct dc_stop *stop, const json_t *pod)
{
    const json_t *record = find_record(stop, pod);

    return record ? dc_stop_find_workload(stop, record) : NULL;
}

int64_t dc_stop_count_ready_pods(const struct dc_stop *stop, const json_t *workload)
{
    const json_t *pod;
    int64_t n = 0;
    size_t i;

    json_array_foreach (stop->pods, i, pod)
        n += dc_workload_pod_is_replica(pod, workload) && dc_json_has_condition(pod, "Ready");
    return n;
}

/* A VM that is off keeps its run strategy, because KubeVirt starts one that leaves Halted. */
bool dc_stop_changes_spec(const struct dc_stop *stop, const json_t *record)
{
    const json_t *workload = dc_stop_find_workload(stop, record);

    if (dc_json_bool(stop->operation, "status.stopped") && dc_json_int(record, "replicas") > 0)
        return true;
    return dc_workload_is_running(workload) &&
           (dc_workload_is_vm(workload) ||
            (dc_stop_is_target(record) && stop->restores_template));
}

/* A finished pod cannot write, but keeps a restore from deleting its PVCs. */
static bool blocks_group(const struct dc_stop *stop, const json_t *pod, enum dc_group_turn turn)
{
    const json_t *status = dc_stop_get_status(stop), *volume;
    const bool deletes_claims = dc_json_at(stop->operation, "spec.target") != NULL;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const char *claim = dc_json_text_or_empty(volume, "claimName");

        if (dc_group_get_turn(status, volume) == turn &&
            (deletes_claims ? dc_workload_pod_holds_pvc(pod, claim)
                            : dc_stop_is_blocked_by(volume, pod)))
            return true;
    }
    return false;
}

bool dc_stop_ends_pod(const struct dc_stop *stop, const json_t *pod)
{
    const json_t *record = find_record(stop, pod);

    return record &&
           (dc_stop_changes_spec(stop, record) || blocks_group(stop, pod, DC_GROUP_CURRENT));
}

bool dc_stop_will_end_pod(const struct dc_stop *stop, const json_t *pod)
{
    return dc_stop_ends_pod(stop, pod) ||
           (find_record(stop, pod) && blocks_group(stop, pod, DC_GROUP_LATER));
}

/*
 * Evicting a VM's pod could start a live migration. An ordered StatefulSet stops scaling down
 * at its second unready pod, so its pods are deleted once it has been scaled.
 */
bool dc_stop_must_remove_pod(const struct dc_stop *stop, const json_t *pod)
{
    if (dc_json_is_deleting(pod) || !dc_stop_ends_pod(stop, pod))
        return false;
    const json_t *record = find_record(stop, pod);
    const json_t *workload = dc_stop_find_workload(stop, record);

    if (!dc_stop_changes_spec(stop, record))
        return !dc_workload_is_vm(workload) || dc_workload_pod_has_finished(pod);
    return dc_json_text_is(workload, "kind", "StatefulSet") &&
           !dc_workload_is_running(workload);
}
