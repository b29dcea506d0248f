# SPDX-License-Identifier: Apache-2.0
# The roles that decant doctor asks about are those that are installed: the manifests themselves.
set(manifests ${PROJECT_SOURCE_DIR}/deploy/rbac/controller.yaml
    ${PROJECT_SOURCE_DIR}/deploy/rbac/classes.yaml
    ${PROJECT_SOURCE_DIR}/deploy/rbac/gateway.yaml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${manifests})
set(rbac "")
foreach(manifest IN LISTS manifests)
    file(READ ${manifest} hex HEX)
    string(APPEND rbac "${hex}0a2d2d2d0a") # "\n---\n"
endforeach()
string(REGEX REPLACE "(..)" "0x\\1," rbac "${rbac}")
file(CONFIGURE OUTPUT rbac.c @ONLY
    CONTENT "#include \"cli/check.h\"\n\nconst char cli_rbac[] = {@rbac@0};\n")

# So are the CRDs. The YAML parser takes no aliases, so what one repeats is compared only where it is written out.
file(GLOB manifests CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/deploy/crds/*.yaml
    ${PROJECT_SOURCE_DIR}/deploy/helm/decant/charts/cdi/crds/*.yaml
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
    CONTENT "#include \"cli/check.h\"\n\nconst char cli_crds[] = {@crds@0};\n")

decant_room(cli
    SOURCES backup_now.c check_bundles.c check_confinement.c check_install.c check_kinds.c check_run.c check_storage.c claims.c cluster_session.c doctor.c download.c download_export.c download_format.c download_target.c finding.c forward.c
        complete.c object_name.c preflight.c protection_watch.c wait.c
        archive_survey.c clone.c content.c import.c manifests.c new_pvc.c populate.c retry.c schedule.c stale_failure.c
        cache.c gateway_client.c hold.c images.c kept_volumes.c locate.c options.c protect.c snapshots.c status.c status_protection.c status_table.c text.c upload.c upload_claim.c upload_content.c upload_file.c ${CMAKE_CURRENT_BINARY_DIR}/rbac.c ${CMAKE_CURRENT_BINARY_DIR}/crds.c
        backups/classes.c backups/create.c backups/directory.c backups/files.c backups/list.c backups/options.c backups/prune.c backups/recover.c
        backups/recovery.c backups/salvage.c backups/store.c backups/verify.c backups/volume.c backups/volume_export.c
        proof/checks.c proof/host_directory.c proof/leftovers.c proof/objects.c proof/programs.c proof/proof.c proof/report.c
        proof/start_over.c storage_traits.c
        check_leftovers.c check_rollouts.c missing_kind.c
        support/bundle.c support/redact.c support/tarball.c
        check_stuck.c observe_stuck.c
    LINK decant_base decant_net decant_catalogue decant_copy decant_recovery decant_kube decant_agents decant_plan decant_runtime PkgConfig::ARCHIVE)
decant_program(decant cli SOURCES main.c FOLDER ${CMAKE_INSTALL_BINDIR})
target_link_libraries(decant PRIVATE confined_child)
# Of the room runtime it needs no gRPC, which would open descriptors before main() has looked at the standard ones.
target_link_options(decant PRIVATE LINKER:--as-needed)

# kubectl takes what is called kubectl-NAME for its command NAME.
add_custom_command(TARGET decant POST_BUILD
    COMMAND ${CMAKE_COMMAND} -E create_symlink decant $<TARGET_FILE_DIR:decant>/kubectl-decant
    VERBATIM)

# The launcher of deploy/package/plugin runs where no library is: static, and without what builds with sanitizers add.
add_executable(plugin_launcher launcher.c)
set_target_properties(plugin_launcher PROPERTIES OUTPUT_NAME plugin-launcher
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/decant
    COMPILE_OPTIONS "-O2;-Wall;-Wextra;$<$<BOOL:${DECANT_WERROR}>:-Werror>" LINK_OPTIONS "-static;LINKER:-z,relro,-z,now"
    POSITION_INDEPENDENT_CODE OFF)
add_dependencies(decant plugin_launcher)

# The manual page is the program's own table.
set(page ${CMAKE_BINARY_DIR}/man/decant.1)
add_custom_command(OUTPUT ${page}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/man
    COMMAND decant --man > ${page}
    DEPENDS decant VERBATIM)
add_custom_target(manual ALL DEPENDS ${page})
install(FILES ${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)

# What bash completes is, too.
set(completion ${CMAKE_BINARY_DIR}/man/decant.bash)
add_custom_command(OUTPUT ${completion}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/man
    COMMAND decant --completion > ${completion}
    DEPENDS decant VERBATIM)
add_custom_target(completion ALL DEPENDS ${completion})
install(FILES ${completion} DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
    RENAME decant)
