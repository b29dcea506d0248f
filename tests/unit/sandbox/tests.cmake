# SPDX-License-Identifier: Apache-2.0
foreach(module sandbox sandbox_features shared_child idle_child)
    decant_test(unit ${module} SOURCES faults.c run.c ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
        ${PROJECT_SOURCE_DIR}/tests/lib/image.c ${PROJECT_SOURCE_DIR}/tests/lib/tar.c
        LINK decant_sandbox sandboxed_child)
    # The wrappers inject faults, speed up timers, hide kernel features, and supply the test's CAs and host names.
    target_link_options(test_${module} PRIVATE -Wl,--wrap=dc_source_open -Wl,--wrap=dc_target_close -Wl,--wrap=dc_fill_cancel -Wl,--wrap=dc_loop_timer_arm
        -Wl,--wrap=sandbox_filter_syscalls -Wl,--wrap=posix_spawn -Wl,--wrap=curl_version_info -Wl,--wrap=getaddrinfo)
endforeach()

decant_test(unit sandboxed_tree SOURCES tree_faults.c ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_sandbox sandboxed_child)
target_link_options(test_sandboxed_tree PRIVATE -Wl,--wrap=dc_tar_file_read -Wl,--wrap=dc_tree_file_read -Wl,--wrap=dc_tree_cuts_make
    -Wl,--wrap=dc_pack_write -Wl,--wrap=sandbox_filter_syscalls -Wl,--wrap=posix_spawn -Wl,--wrap=poll
    -Wl,--wrap=plain_files_find -Wl,--wrap=spool_in_spill_dir -Wl,--wrap=dc_file_create_spill)

# Their children make forbidden calls on purpose, and check the errors.
set_tests_properties(unit/sandbox unit/shared_child unit/idle_child unit/sandboxed_tree PROPERTIES ENVIRONMENT DECANT_STRICT_FILTER=)

add_executable(tree_bench EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/perf/confinement/tree.c)
target_link_libraries(tree_bench PRIVATE decant_sandbox sandboxed_child)
set_target_properties(tree_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
