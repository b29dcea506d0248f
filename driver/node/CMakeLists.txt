# SPDX-License-Identifier: Apache-2.0
decant_room(node
    SOURCES address_policy.c agent.c await.c bandwidth.c changes.c checksum_file.c clone_source.c disk_export.c
        disk_image.c disk_push.c
        disk_image_size.c driver_cache.c exportservice.c fill_log.c fill_log_line.c fill_outcome.c fill_table.c
        fill_threads.c generations.c http.c image_root.c job.c job_status.c journal.c loop_threads.c metrics.c
        objects.c probe.c remote_source.c request.c restart_records.c run_fill.c run_queue.c service.c
        shared_downloads.c status.c upload.c upload_state.c uploadservice.c volume.c volume_content.c
        volume_export.c watch.c watch_all.c worker_checkpoint.c
    LINK decant_web decant_net decant_fill decant_archive decant_export decant_push decant_attach decant_rpc)
decant_program(decant-node node SOURCES main.c)

# It runs in containers of images that have no libraries: static, and without what builds with sanitizers add.
# deploy/image/build finds it here. By its name, Debian's checks let it be static.
add_executable(hand_over_root hand_over_root.c)
set_target_properties(hand_over_root PROPERTIES OUTPUT_NAME hand-over-root.static
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/decant
    COMPILE_OPTIONS "-O2;-Wall;-Wextra;-Werror" LINK_OPTIONS "-static;LINKER:-z,relro,-z,now"
    POSITION_INDEPENDENT_CODE OFF)
add_dependencies(decant-node hand_over_root)
install(TARGETS hand_over_root RUNTIME DESTINATION lib/decant)
