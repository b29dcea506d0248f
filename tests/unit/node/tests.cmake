# SPDX-License-Identifier: Apache-2.0
foreach(module exact_verdict journal fill_log handover_log bandwidth node_metrics node_request shared_downloads disk_image_size fill_table run_queue)
    decant_test(unit ${module} LINK decant_node)
endforeach()
decant_test(unit volume_space LINK decant_node)
target_link_options(test_volume_space PRIVATE LINKER:--wrap=fstatvfs)
decant_test(unit address_policy LINK decant_node SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)
decant_test(unit clone_source LINK decant_node SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c)
decant_test(unit work_directory LINK decant_node SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c)
decant_test(unit volume LINK decant_node SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/image.c)

# These tests run a complete agent, with their own CSI plugin and HTTP server.
foreach(module agent agent_sandboxed agent_exact agent_export agent_faults agent_files agent_http agent_left agent_lend agent_local agent_log agent_credentials
        agent_added_space agent_cluster_policy agent_connections agent_restart agent_next_worker agent_rates agent_registry agent_resume agent_share agent_turns agent_upload agent_volumes agent_watch)
    decant_test(pipeline ${module} LINK decant_node PkgConfig::OPENSSL
        SOURCES agent_fixture.c agent_plugin.c resume_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c
            ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
            ${PROJECT_SOURCE_DIR}/tests/lib/image.c ${PROJECT_SOURCE_DIR}/tests/lib/tar.c)
    # The test's plugin mounts nothing, because that needs privileges.
    target_link_options(test_${module} PRIVATE LINKER:--wrap=dc_paths_is_mount)
    set_tests_properties(pipeline/${module} PROPERTIES
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()

# These tests run their fills in the sandbox. The others have separate sandboxed cases, or measure times that
# starting a child process with sanitizers would distort.
foreach(module agent agent_sandboxed agent_exact agent_files agent_left agent_lend agent_local agent_log
        agent_registry agent_restart agent_resume agent_volumes)
    target_compile_definitions(test_${module} PRIVATE DECANT="$<TARGET_FILE:decant>")
    add_dependencies(test_${module} decant)
endforeach()
target_link_libraries(test_agent_sandboxed PRIVATE sandboxed_child)
target_link_libraries(test_agent_cluster_policy PRIVATE sandboxed_child)
target_link_libraries(test_agent_connections PRIVATE sandboxed_child)
target_link_libraries(test_agent_credentials PRIVATE sandboxed_child)
target_link_libraries(test_agent_share PRIVATE sandboxed_child)
target_link_libraries(test_agent_upload PRIVATE sandboxed_child)
target_sources(test_agent_files PRIVATE ${CMAKE_CURRENT_LIST_DIR}/local_fixture.c)
target_link_options(test_agent_files PRIVATE LINKER:--wrap=fchmod)
target_sources(test_agent_exact PRIVATE ${CMAKE_CURRENT_LIST_DIR}/local_fixture.c)
target_link_options(test_agent_exact PRIVATE LINKER:--wrap=fstatvfs)
target_sources(test_agent_added_space PRIVATE ${CMAKE_CURRENT_LIST_DIR}/local_fixture.c)
target_sources(test_agent_local PRIVATE ${CMAKE_CURRENT_LIST_DIR}/local_fixture.c)
target_link_options(test_agent_local PRIVATE LINKER:--wrap=pread)
target_sources(test_agent_registry PRIVATE ${PROJECT_SOURCE_DIR}/tests/lib/oci_image.c
    ${PROJECT_SOURCE_DIR}/tests/lib/pack.c)
target_compile_definitions(test_agent_registry PRIVATE HAND_OVER_ROOT="$<TARGET_FILE:hand_over_root>")
add_dependencies(test_agent_registry hand_over_root)

# Runs decant-node as a worker pod does.
decant_test(pipeline worker LINK decant_node PkgConfig::OPENSSL
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c ${PROJECT_SOURCE_DIR}/tests/lib/server_fixture.c)
target_compile_definitions(test_worker PRIVATE DECANT_NODE="$<TARGET_FILE:decant-node>")
add_dependencies(test_worker decant-node)
set_tests_properties(pipeline/worker PROPERTIES
    ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
decant_test(unit tree_checksum SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_node)
