// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/record_workloads.c - finds the workloads that a new snapshot has to stop. */
#include "snapshots/copies/stop.h"

#include "runtime/planned_condition.h"
#include "runtime/storage/traits.h"
#include "workloads/groups.h"
#include "workloads/read_only_users.h"
#include "workloads/vm_checks.h"

static void record_readers(const json_t *status, const struct dc_ws_findings *f)
{
    json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const json_t *pv =
            json_object_get(f->volumes, dc_json_text_or_empty(volume, "claimName"));
        const json_t *class = dc_json_find(f->storage_classes, "metadata.name",
                                           dc_json_text_or_empty(pv, "spec.storageClassName"));
        const struct dc_storage_traits traits = dc_volume_traits(pv, class, f->csi_drivers);

        dc_stop_record_readers(volume, pv, &traits, f->pods, dc_time_s(status, "startTime"));
    }
}

bool dc_ws_record_workloads(json_t *status, const json_t *snapshot,
                            const struct dc_ws_findings *f, struct dc_ws_refusal *refusal)
{
    struct dc_stop_verdict verdict = {0};

    dc_check_vm_state(f->workload, f->instance, &verdict);
    if (verdict.result == DC_STOP_REFUSE) {
        dc_set_reason(refusal, verdict.reason, "%s", verdict.message);
        return false;
    }
    (void)dc_json_put(
        status, "copy",
        json_pack("{ss ss}", "phase", "Checking", "message", "preparing to stop the workload"));
    const json_t *named = dc_json_text_is(f->workload, "kind", "Pod") ? NULL : f->workload;
    dc_autojson json_t *candidates =
        dc_stop_list_candidates(named, f->stateful_sets, f->deployments);

    record_readers(status, f);
    dc_stop_add_nodes(status, f->pods);
    if (named)
        dc_stop_add_workload(status, named);
    else
        dc_stop_add_users(status, candidates, f->claims, f->pods);
    if (dc_json_bool(snapshot, "spec.copy.rolling"))
        dc_group_assign(status, candidates, f->pods);
    return true;
}
