// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/record_workloads.c - finds the workloads that a new snapshot has to stop. */
#include "snapshots/copies/stop.h"

#include <stdio.h>

#include "workloads/groups.h"
#include "workloads/run_state.h"
#include "workloads/stop.h"

bool dc_ws_record_workloads(json_t *status, const json_t *snapshot,
                            const struct dc_ws_findings *f, struct dc_ws_refusal *refusal)
{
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
    const json_t *named = dc_json_text_is(f->workload, "kind", "Pod") ? NULL : f->workload;
    dc_autojson json_t *candidates =
        dc_stop_list_candidates(named, f->stateful_sets, f->deployments);

    return candidates && dc_stop_add_nodes(status, f->pods) &&
           (named ? dc_stop_add_workload(status, named)
                  : dc_stop_add_users(status, candidates, f->claims, f->pods)) &&
           (!dc_json_bool(snapshot, "spec.copy.rolling") ||
            dc_group_assign(status, candidates, f->pods));
}
