# SPDX-License-Identifier: Apache-2.0
decant_library(node
    SOURCES address_policy.c agent.c disk_image.c driver_cache.c features.c http.c job_threads.c metrics.c request.c
        request_source.c run_job.c source_volume.c volume.c
        clone/copy_stream.c clone/exact_copy.c clone/exact_verdict.c clone/remote_source.c clone/serve_source.c
        clone/tree_scan.c clone/volume_client.c clone/zero_units.c
        fill/bandwidth.c fill/completion_record.c fill/disk_file_backup.c fill/image_root.c fill/loop_threads.c
        fill/multiple_sources.c fill/run_added_space.c fill/run_engine.c fill/run_files.c fill/run_fill.c
        fill/run_probe.c fill/shared_downloads.c fill/tree_checksum.c fill/work_directory.c
        jobs/call_slots.c jobs/job_status.c jobs/memory_budget.c jobs/run_queue.c jobs/table.c
        reader/lost_found.c reader/reader.c
        service/connections.c service/fills.c service/handovers.c service/info.c service/probe.c
        service/status.c service/watch.c
        state/fill_log.c state/handover_log.c state/journal.c state/restart_records.c state/worker_checkpoint.c
        tasks/checksum_file.c tasks/tasks.c
        upload/service.c upload/upload.c
    LINK decant_web decant_net decant_sandbox decant_fill decant_archive decant_export decant_attach decant_rpc)
decant_feature(PROTECTION decant_node
    SOURCES backup/backups.c backup/bucket_objects.c backup/service.c backup/sync_backups.c
        export/push.c export/remote_volume.c export/serve.c
        reader/content.c
    LINK decant_catalogue)
decant_feature_table(features.c tasks/tasks.c)

if(NOT DECANT_PROGRAMS)
    return()
endif()

decant_program(decant-node node SOURCES main.c)
target_link_libraries(decant-node PRIVATE sandboxed_child)

# decant-node and deploy/image/build expect the sandbox's program in lib/decant.
decant_program(decant-confined node SOURCES tasks/main.c DESTINATION lib/decant)
target_link_libraries(decant-confined PRIVATE sandboxed_child)
set_target_properties(decant-confined PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/decant)
target_link_options(decant-confined PRIVATE LINKER:--as-needed)

# This helper runs in images without libraries.
# deploy/image/build expects it in lib/decant. The suffix .static makes lintian accept a static program.
decant_static_helper(hand_over_root hand-over-root.static hand_over_root.c)
add_dependencies(decant-node decant-confined hand_over_root)
install(TARGETS hand_over_root RUNTIME DESTINATION lib/decant)

add_executable(decant-witness volume_checker.c)
target_link_libraries(decant-witness PRIVATE decant_base)
set_target_properties(decant-witness PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/decant)
add_dependencies(decant-node decant-witness)
install(TARGETS decant-witness RUNTIME DESTINATION lib/decant)
