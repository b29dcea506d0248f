// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/record_workloads.c - finds the workloads that a new snapshot has to stop. */
#include "snapshots/copies/stop.h"

#include <stdio.h>

#include "workloads/run_state.h"

static bool add_workload(json_t *copy, const char *kind, const json_t *workload)
{
    dc_autojson json_t *record = json_pack(
        "{ss ss ss sI si}", "kind", kind, "name", dc_name(workload), "uid", dc_uid(workload),
        "generation", (json_int_t)dc_json_int(workload, "metadata.generation"), "replicas", 0);

    if (dc_json_is_deleting(workload))
        return true;
    if (dc_workload_is_running(workload) && !(dc_workload_record_run_state(record, workload) &&
                                              dc_workload_record_when_scaled(record, workload)))
        return false;
    return dc_json_append(copy, "workloads", dc_steal(record));
}

static bool has_any_claim(const json_t *status, const json_t *names)
{
    const json_t *name;
    size_t i;

    json_array_foreach (names, i, name)
        if (dc_json_find(json_object_get(status, "volumes"), "claimName",
                         json_string_value(name)))
            return true;
    return false;
}

/* Adds those of `workloads` that use a PVC of the snapshot. */
static bool add_users(json_t *status, const char *kind, const json_t *workloads)
{
    dc_autojson json_t *source = json_pack("{ss}", "kind", kind);
    const json_t *workload;
    size_t i;

    json_array_foreach (workloads, i, workload) {
        DC_AUTO(dc_ws_volumes_done) struct dc_ws_volumes used = {0};

        if (!source || !dc_ws_find_volumes(source, workload, NULL, &used) ||
            (has_any_claim(status, used.claims) &&
             !add_workload(json_object_get(status, "copy"), kind, workload)))
            return false;
    }
    return true;
}

static bool add_node(json_t *status, const json_t *pod)
{
    const char *node = dc_json_str(pod, "spec.nodeName");
    const json_t *volume;
    size_t i;

    if (!node || dc_json_find(dc_json_at(status, "copy.nodes"), "name", node))
        return true;
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_ws_pod_uses_pvc(pod, dc_json_text_or_empty(volume, "claimName")))
            return dc_json_append(json_object_get(status, "copy"), "nodes",
                                  json_pack("{ss}", "name", node));
    return true;
}

bool dc_ws_record_workloads(json_t *status, const struct dc_ws_findings *f,
                            struct dc_ws_refusal *refusal)
{
    const json_t *pod;
    size_t i;

    if (dc_workload_is_running(f->workload) &&
        dc_json_text_is(f->workload, "spec.runStrategy", "Manual")) {
        refusal->reason = "InUse";
        (void)snprintf(refusal->message, sizeof refusal->message,
                       "VirtualMachine %s has the run strategy Manual, so Decant could not "
                       "start it again. Stop the VM first",
                       dc_name(f->workload));
        return false;
    }
    if (!dc_json_put(status, "copy",
                     json_pack("{ss ss}", "phase", "Checking", "message",
                               "preparing to stop the workload")))
        return false;
    json_array_foreach (f->pods, i, pod)
        if (!add_node(status, pod))
            return false;
    if (!f->workload)
        return add_users(status, "StatefulSet", f->stateful_sets) &&
               add_users(status, "Deployment", f->deployments);
    return dc_json_text_is(f->workload, "kind", "Pod") ||
           add_workload(json_object_get(status, "copy"),
                        dc_json_text_or_empty(f->workload, "kind"), f->workload);
}
