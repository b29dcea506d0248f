# SPDX-License-Identifier: Apache-2.0
decant_library(shared CONVERSION
    SOURCES agent_client/agent_bundles.c agent_client/agent_calls.c agent_client/agent_endpoint.c
        agent_client/call_job.c agent_client/connection_watches.c agent_client/error_json.c agent_client/job_calls.c
        agent_client/job_streams.c agent_client/pod_lookup.c agent_client/remote_source.c agent_client/request_servers.c
        agent_client/required_features.c agent_client/volume_message.c
        network/allowed_peers.c network/connection_verdict.c network/network.c network/network_cache.c
        network/network_policy.c network/network_records.c
        reader_pod/reader_network.c reader_pod/reader_problems.c reader_pod/reader_request.c
        reader_pod/reader_spec.c
        snapshot_metadata/block_map.c snapshot_metadata/delta_query.c snapshot_metadata/delta_report.c
        snapshot_metadata/metadata_service.c
        source_spec/backup_source.c source_spec/content_record.c source_spec/credentials.c
        source_spec/import_kinds.c source_spec/renewed_url.c source_spec/source_spec.c
        source_spec/token_exchange.c source_spec/token_services.c
        volumes/cache_pvc.c volumes/class_traits.c volumes/clone_origin.c volumes/clone_source_pvc.c volumes/device_clone.c
        volumes/new_pv_binding.c volumes/node_selection.c volumes/operation_copy.c volumes/permitted_routes.c
        volumes/quantity.c volumes/quota.c volumes/read_lock.c volumes/scratch_class.c
        volumes/temporary_snapshot.c volumes/trusted_attributes.c volumes/unreachable_volumes.c
        volumes/unwritten_periods.c volumes/upgrade_exception.c
        worker_pod/call_pod.c worker_pod/worker_affinity.c worker_pod/worker_image.c worker_pod/worker_launch.c
        worker_pod/worker_pod.c worker_pod/worker_settings.c worker_pod/worker_state.c
    LINK decant_backup_manifests decant_age decant_base decant_net decant_registry decant_bucket decant_plan decant_kube decant_runtime decant_schedules decant_rpc)
