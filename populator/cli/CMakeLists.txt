# SPDX-License-Identifier: Apache-2.0
# Embed the RBAC manifests, so that decant doctor checks the permissions that are actually installed.
set(manifests ${PROJECT_SOURCE_DIR}/deploy/rbac/controller.yaml
    ${PROJECT_SOURCE_DIR}/deploy/rbac/classes.yaml
    ${PROJECT_SOURCE_DIR}/deploy/rbac/installation.yaml
    ${PROJECT_SOURCE_DIR}/deploy/rbac/gateway.yaml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${manifests})
set(rbac "")
foreach(manifest IN LISTS manifests)
    file(READ ${manifest} hex HEX)
    string(APPEND rbac "${hex}0a2d2d2d0a") # "\n---\n"
endforeach()
string(REGEX REPLACE "(..)" "0x\\1," rbac "${rbac}")
file(CONFIGURE OUTPUT rbac.c @ONLY
    CONTENT "#include \"cli/doctor/check.h\"\n\nconst char cli_rbac[] = {@rbac@0};\n")

# Embed the CRDs too. The YAML parser does not support aliases, so doctor compares only the anchored original.
file(GLOB manifests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/deploy/crds/*.yaml
    ${PROJECT_SOURCE_DIR}/deploy/catalogue/crds/*.yaml ${PROJECT_SOURCE_DIR}/deploy/cdi/crds/*.yaml
    ${PROJECT_SOURCE_DIR}/deploy/vmexport/virtualmachineexports.yaml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${manifests})
set(crds "")
foreach(manifest IN LISTS manifests)
    file(READ ${manifest} text)
    string(APPEND crds "${text}\n---\n")
endforeach()
string(REGEX REPLACE "([:-]) &[A-Za-z][-A-Za-z0-9_]*" "\\1" crds "${crds}")
string(REGEX REPLACE "([:-]) \\*[A-Za-z][-A-Za-z0-9_]*" "\\1 {}" crds "${crds}")
string(HEX "${crds}" crds)
string(REGEX REPLACE "(..)" "'\\\\x\\1'," crds "${crds}")
file(CONFIGURE OUTPUT crds.c @ONLY
    CONTENT "#include \"cli/doctor/check.h\"\n\nconst char cli_crds[] = {@crds@0};\n")

decant_library(cli
    SOURCES features.c options.c shell_completion.c
        ${CMAKE_CURRENT_BINARY_DIR}/crds.c ${CMAKE_CURRENT_BINARY_DIR}/rbac.c
        catalogue/grants.c catalogue/list_catalogue.c catalogue/publication.c catalogue/publish.c
        catalogue/query.c
        common/backup_names.c common/cluster_session.c common/confirm.c common/confirm_retention.c
        common/content_type.c common/controller_lease.c common/find_installation.c common/manifests.c
        common/missing_kind.c common/new_pvc.c common/object_name.c common/preflight.c common/pvc_status.c
        common/stale_failure.c common/storage_warnings.c common/text_output.c common/wait.c
        doctor/check_bundled_agents.c doctor/check_crds.c doctor/check_install.c doctor/check_kubelet_dir.c
        doctor/check_leftovers.c doctor/check_pods.c doctor/check_rollouts.c doctor/check_sandbox.c
        doctor/check_schedules.c doctor/check_snapshot_controller.c doctor/check_source_policy.c doctor/check_storage.c
        doctor/check_stuck_objects.c doctor/check_views.c doctor/doctor.c doctor/findings.c
        doctor/namespace_user.c doctor/observe_stuck_objects.c doctor/rollout_progress.c doctor/storage_traits.c
        doctor/class_test/changed_blocks.c
        doctor/class_test/checks.c doctor/class_test/class_test.c doctor/class_test/cleanup.c
        doctor/class_test/conclusions.c doctor/class_test/driver_snapshots.c doctor/class_test/duplicate_pv.c
        doctor/class_test/host_directory.c doctor/class_test/objects.c doctor/class_test/pods_and_commands.c
        doctor/class_test/refusals.c doctor/class_test/report.c doctor/class_test/second_attempt.c
        doctor/support/bundle.c doctor/support/redact.c doctor/support/tarball.c
        populate/clone.c populate/import.c populate/populate.c populate/retry.c populate/single_node.c populate/verify_content.c
        protect/backups/options.c
        status/kept_volumes.c status/list_caches.c status/protection_watch.c status/status.c
        status/status_protection.c status/status_table.c
        transfer/gateway_client.c transfer/gateway_route.c transfer/measure_archive.c
        transfer/port_forward.c transfer/upload.c
        transfer/upload_content.c transfer/upload_extents.c transfer/upload_file.c transfer/upload_pvc.c
    LINK decant_base decant_net decant_copy decant_backup_manifests decant_kube decant_shared decant_plan decant_runtime PkgConfig::ARCHIVE)
decant_feature(PROTECTION decant_cli
    SOURCES protect/new_object.c protect/operation.c protect/space_checks.c
        protect/backups/create_objects.c protect/backups/delete.c protect/backups/drill.c
        protect/backups/extract_directory.c protect/backups/files.c protect/backups/last_copies.c
        protect/backups/list.c protect/backups/list_from_status.c protect/backups/paused_deployment.c
        protect/backups/member_reader.c
        protect/backups/pod_checks.c protect/backups/prune.c protect/backups/recover.c
        protect/backups/recovered_claims.c protect/backups/recovered_vm.c protect/backups/rewrite_manifests.c
        protect/backups/salvage.c protect/backups/storage_classes.c protect/backups/store.c
        protect/backups/unchanged_claims.c
        protect/backups/verify.c protect/backups/volume_export.c protect/backups/volume_reader.c
        protect/restores/move.c protect/restores/move_edits.c protect/restores/move_in_parts.c
        protect/restores/move_warnings.c protect/restores/restore.c protect/restores/restore_changes.c
        protect/restores/restore_spec.c
        protect/schedules/backup_now.c protect/schedules/backup_reads.c protect/schedules/change_schedule.c
        protect/schedules/expiring_snapshots.c protect/schedules/hold.c
        protect/schedules/kept_settings.c protect/schedules/live_option.c protect/schedules/schedule.c
        protect/schedules/publish_snapshot.c protect/schedules/schedule_options.c
        protect/snapshots/list_snapshots.c protect/snapshots/snapshot.c protect/snapshots/snapshot_spec.c
        status/list_protection.c
        transfer/download.c transfer/download_clone.c transfer/download_export.c transfer/download_file.c
        transfer/download_format.c transfer/download_renewal.c
    LINK decant_catalogue decant_restores)
decant_feature(CDI decant_cli SOURCES status/list_images.c)
decant_feature_table(features.c)

decant_program(decant cli SOURCES main.c DESTINATION ${CMAKE_INSTALL_BINDIR})
target_link_libraries(decant PRIVATE sandboxed_child)
# decant links the runtime library but does not use gRPC, which would open file descriptors before main() has
# checked the standard ones.
target_link_options(decant PRIVATE LINKER:--as-needed)

# kubectl runs a program named kubectl-NAME for `kubectl NAME`.
add_custom_command(TARGET decant POST_BUILD
    COMMAND ${CMAKE_COMMAND} -E create_symlink decant $<TARGET_FILE_DIR:decant>/kubectl-decant
    VERBATIM)

# The launcher for deploy/package/plugin must run without libraries.
decant_static_helper(plugin_launcher plugin-launcher launcher.c)
add_dependencies(decant plugin_launcher)

# The program generates its manual page from its option tables.
set(page ${CMAKE_BINARY_DIR}/man/decant.1)
add_custom_command(OUTPUT ${page}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/man
    COMMAND decant --man > ${page}
    DEPENDS decant VERBATIM)
add_custom_target(manual ALL DEPENDS ${page})
install(FILES ${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)

# The program also generates its bash completion.
set(completion ${CMAKE_BINARY_DIR}/man/decant.bash)
add_custom_command(OUTPUT ${completion}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/man
    COMMAND decant --completion > ${completion}
    DEPENDS decant VERBATIM)
add_custom_target(completion ALL DEPENDS ${completion})
install(FILES ${completion} DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
    RENAME decant)
