// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/record_workloads.c - finds the workloads that a new snapshot has to stop. */
#include "snapshots/copies/stop.h"

#include "runtime/planned_condition.h"
#include "workloads/groups.h"
#include "workloads/vm_checks.h"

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

    dc_stop_add_nodes(status, f->pods);
    if (named)
        dc_stop_add_workload(status, named);
    else
        dc_stop_add_users(status, candidates, f->claims, f->pods);
    if (dc_json_bool(snapshot, "spec.copy.rolling"))
        dc_group_assign(status, candidates, f->pods);
    return true;
}
