# SPDX-License-Identifier: Apache-2.0
decant_room(claims CONVERSION
    SOURCES action_run.c apply.c apply_agent.c apply_attach.c apply_clone.c
        apply_clone_source.c apply_fill.c apply_probe.c apply_rebind.c apply_remote_copy.c
        apply_secrets.c apply_start.c apply_volume.c apply_worker.c apply_write.c attachment.c
        claim_entry.c claim_findings.c claim_queue.c class_secrets.c clone.c
        backlog.c burst.c clone_snapshot.c control.c controller.c direct_mode.c
        datavolume_changes.c datavolume_right.c fill_status.c fill_stream.c hidden_claim.c import_findings.c import_probe.c made_from.c metrics.c node_tally.c placement.c
        observation.c observe.c observe_clone.c observe_nodes.c observe_worker.c orphan_fills.c orphan_uploads.c
        probes.c problems.c release.c source_status.c status.c status_event.c status_text.c upload.c
        upload_status.c watches.c
        worker_share.c
    LINK decant_base decant_web decant_net decant_registry decant_bucket decant_plan decant_kube decant_runtime
        decant_rpc decant_old_agents)
target_include_directories(decant_claims BEFORE PUBLIC ${PROJECT_SOURCE_DIR}/populator/old)
