# SPDX-License-Identifier: Apache-2.0
decant_library(exports CONVERSION
    SOURCES bucket_layout.c controller.c coverage_metrics.c delta_reports.c reconcile_helpers.c
        backups/ambiguity.c backups/backup_list.c backups/backup_readers.c
        backups/bucket_status.c backups/bucket_sync.c
        backups/child_waits.c backups/exceptions.c backups/lock_plan.c backups/lock_renewal.c
        backups/retention_wait.c backups/schedule.c backups/schedule_plan.c backups/sync_request.c
        drills/drill.c drills/drill_plan.c drills/drill_record.c drills/drill_result.c drills/drill_volume.c
        manifests/manifest_header.c manifests/manifests.c manifests/related_manifests.c
        manifests/related_objects.c
        reader/agent_calls.c reader/cleanup.c reader/job_watch.c reader/live_volume.c reader/plan.c reader/reader_pod.c reader/route.c
        reader/snapshot_copy.c reader/stall_reports.c reader/substitute_classes.c reader/validity.c
        reader/volume.c reader/worker_pod.c
        transfer/bucket_calls.c transfer/bucket_pods.c transfer/capture_facts.c transfer/captures.c
        transfer/copy_quota.c transfer/download.c transfer/failing_volumes.c transfer/object_lock.c
        transfer/push.c transfer/push_plan.c transfer/read_reports.c transfer/status.c
    LINK decant_base decant_net decant_kube decant_rpc decant_runtime decant_shared decant_chain decant_snapshots)
