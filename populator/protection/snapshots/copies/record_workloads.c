// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/record_workloads.c - finds the workloads that a new snapshot has to stop. */
#include "snapshots/copies/stop.h"

#include <stdio.h>

#include "workloads/run_state.h"
#include "workloads/stop.h"

bool dc_ws_record_workloads(json_t *status, const struct dc_ws_findings *f,
                            struct dc_ws_refusal *refusal)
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
    if (!dc_stop_add_nodes(status, f->pods))
        return false;
    if (!f->workload)
        return dc_stop_add_users(status, "StatefulSet", f->stateful_sets, f->claims) &&
               dc_stop_add_users(status, "Deployment", f->deployments, f->claims);
    return dc_json_text_is(f->workload, "kind", "Pod") ||
           dc_stop_add_workload(status, dc_json_text_or_empty(f->workload, "kind"),
                                f->workload);
}
