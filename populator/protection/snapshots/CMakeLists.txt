# SPDX-License-Identifier: Apache-2.0
decant_library(snapshots CONVERSION
    SOURCES controller.c expiry.c failed_thaw.c find_hooks.c group_plan.c holds.c hook_state.c initial_status.c
        lineage.c lineage_traces.c loss_policy.c objects.c ownership.c plan.c read_source.c retention.c run_hooks.c
        schedule.c schedule_check.c schedule_plan.c snapshot.c snapshot_limit.c source_volumes.c
        storage_indications.c tracking_bases.c uncaptured_pvcs.c volume_plan.c
        copies/copy_requests.c copies/copy_state.c copies/destination_check.c copies/record_workloads.c
        copies/stop.c copies/stop_plan.c
        live/live_exports.c live/live_plan.c live/live_status.c
    LINK decant_base decant_web decant_net decant_chain decant_kube decant_runtime decant_workloads
        decant_shared)
