# SPDX-License-Identifier: Apache-2.0
decant_library(workloads CONVERSION
    SOURCES blocking_pods.c budgets.c fence.c field_managers.c groups.c lock.c paused_copy.c
        placement.c readiness.c replica_checks.c restart_trial.c run_state.c stop.c stop_checks.c
        stop_pods.c stop_reads.c stop_records.c stopped.c turns.c vm_checks.c workload.c
        inline_volumes.c pod_revision.c read_only_users.c vm_spec.c
    LINK decant_base decant_kube decant_runtime decant_schedules decant_shared)
