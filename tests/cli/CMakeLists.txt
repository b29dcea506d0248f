# SPDX-License-Identifier: Apache-2.0
# Runs the decant program as a user does, with loop devices if they are available.
add_test(NAME pipeline/cli CONFIGURATIONS prepared
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/commands $<TARGET_FILE:decant>
        ${CMAKE_BINARY_DIR}/man/decant.1)
set_tests_properties(pipeline/cli PROPERTIES LABELS pipeline TIMEOUT 900)
foreach(script advice archives buckets confinement device-reads extents failures files-hub files-layers files-stores foreign http2-only images journal move-warnings nbd node-disk odd-servers operations oracle ordinary-files overwrites own-source push push-catalogue push-chain push-encrypted push-files push-image random-trees recovered-pods registry replace-file replicas restarts restore-chain restore-compare restore-files restore-record schedules slow-transfers source-in-use space-checks sparse-files support-bundle verify-chain web-identity)
    add_test(NAME pipeline/cli-${script} CONFIGURATIONS prepared
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} $<TARGET_FILE:decant>)
    # With sanitizers, these tests take several times as long.
    set_tests_properties(pipeline/cli-${script} PROPERTIES LABELS pipeline TIMEOUT 900 COST 60)
endforeach()
set_tests_properties(pipeline/cli-advice pipeline/cli-device-reads pipeline/cli-journal pipeline/cli-move-warnings pipeline/cli-nbd pipeline/cli-operations pipeline/cli-random-trees pipeline/cli-replicas pipeline/cli-restarts pipeline/cli-restore-files pipeline/cli-schedules pipeline/cli-space-checks pipeline/cli-support-bundle PROPERTIES SKIP_RETURN_CODE 77)

add_test(NAME pipeline/cli-random-trees-long CONFIGURATIONS prepared
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/random-trees $<TARGET_FILE:decant> 40)
set_tests_properties(pipeline/cli-random-trees-long PROPERTIES LABELS pipeline TIMEOUT 1800 COST 60 SKIP_RETURN_CODE 77)
label_slow(pipeline/cli-random-trees-long)

# The same program as on a large node, where threads receive, decompress and write.
add_executable(decant_any_size ${PROJECT_SOURCE_DIR}/populator/cli/main.c)
target_link_libraries(decant_any_size PRIVATE decant_cli wipe_on_free sandboxed_child)
fake_processors(decant_any_size)
set_target_properties(decant_any_size PROPERTIES OUTPUT_NAME decant
    RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests/any_size)
foreach(script files-hub journal odd-servers restore-chain)
    add_test(NAME pipeline/cli-${script}_16_threads CONFIGURATIONS prepared
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} $<TARGET_FILE:decant_any_size>)
    set_tests_properties(pipeline/cli-${script}_16_threads PROPERTIES LABELS pipeline TIMEOUT 900 COST 60
        SKIP_RETURN_CODE 77 ENVIRONMENT PROCESSORS=16)
    label_slow(pipeline/cli-${script}_16_threads)
endforeach()

foreach(script agent-child agent-sidecar)
    add_test(NAME pipeline/cli-${script} CONFIGURATIONS prepared COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} $<TARGET_FILE:decant-node>)
    set_tests_properties(pipeline/cli-${script} PROPERTIES LABELS pipeline TIMEOUT 900
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()
set(programs)
foreach(program decant decant-confined decant-controller decant-csi decant-gateway decant-node decant-velero)
    if(TARGET ${program})
        list(APPEND programs $<TARGET_FILE:${program}>)
    endif()
endforeach()
add_test(NAME pipeline/cli-core-dumps CONFIGURATIONS prepared COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/core-dumps ${programs})
set_tests_properties(pipeline/cli-core-dumps PROPERTIES LABELS pipeline TIMEOUT 900)
add_executable(bucket_object bucket_object.c)
target_link_libraries(bucket_object decant_node)
set_target_properties(bucket_object PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
foreach(script backups bad-days bucket-objects extract-by-table folder-owners object-lock push-answers)
    add_test(NAME pipeline/cli-${script} CONFIGURATIONS prepared
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} $<TARGET_FILE:decant> $<TARGET_FILE:bucket_object>)
    set_tests_properties(pipeline/cli-${script} PROPERTIES LABELS pipeline TIMEOUT 900)
endforeach()

add_test(NAME pipeline/cli-stores CONFIGURATIONS prepared COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/stores
    $<TARGET_FILE:decant> $<TARGET_FILE:bucket_object> $<TARGET_FILE:test_store_contract>)
add_test(NAME pipeline/cli-directory CONFIGURATIONS prepared COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/directory
    $<TARGET_FILE:decant> $<TARGET_FILE:bucket_object> $<TARGET_FILE:test_store_contract>)
add_test(NAME pipeline/cli-store-profiles CONFIGURATIONS prepared COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/store-profiles
    $<TARGET_FILE:decant> $<TARGET_FILE:test_store_contract>)
set_tests_properties(pipeline/cli-stores pipeline/cli-directory pipeline/cli-store-profiles PROPERTIES LABELS pipeline TIMEOUT 900)

foreach(program transfer faulty_reader)
    add_executable(${program} ${program}.c)
    target_link_libraries(${program} decant_node)
    set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endforeach()
foreach(script reader-pod reader-pod-faults reader-pod-live)
    add_test(NAME pipeline/cli-${script} CONFIGURATIONS prepared COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script}
        $<TARGET_FILE:decant> $<TARGET_FILE:decant-node> $<TARGET_FILE:transfer> $<TARGET_FILE:faulty_reader>)
    set_tests_properties(pipeline/cli-${script} PROPERTIES LABELS pipeline TIMEOUT 900 COST 60
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()

add_executable(signed_request signed_request.c)
target_link_libraries(signed_request decant_net)
set_target_properties(signed_request PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME pipeline/cli-s3-signatures CONFIGURATIONS prepared
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/s3-signatures $<TARGET_FILE:signed_request>)
set_tests_properties(pipeline/cli-s3-signatures PROPERTIES LABELS pipeline TIMEOUT 900 SKIP_RETURN_CODE 77)

# Uses a complete agent, as in tests/unit/node/tests.cmake.
set(unit ${PROJECT_SOURCE_DIR}/tests/unit/node)
tests_share(objects ${unit}/agent_fixture.c ${unit}/agent_plugin.c ${unit}/resume_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c
    ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c ${PROJECT_SOURCE_DIR}/tests/lib/image.c ${PROJECT_SOURCE_DIR}/tests/lib/tar.c
    ${PROJECT_SOURCE_DIR}/tests/lib/test.c)
add_executable(agent_store agent_store.c ${objects})
target_include_directories(agent_store PRIVATE ${PROJECT_SOURCE_DIR}/tests ${unit})
target_link_libraries(agent_store PRIVATE decant_node PkgConfig::OPENSSL PkgConfig::CMOCKA)
target_link_options(agent_store PRIVATE LINKER:--wrap=dc_paths_is_mount)
set_target_properties(agent_store PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME pipeline/cli-agent-store CONFIGURATIONS prepared
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/agent-store $<TARGET_FILE:decant> $<TARGET_FILE:agent_store>)
set_tests_properties(pipeline/cli-agent-store PROPERTIES LABELS pipeline TIMEOUT 900
    ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")

# The test can search all of the sandboxed child's memory only in a build without sanitizers.
if(NOT DECANT_SANITIZE)
    set_tests_properties(pipeline/cli-confinement PROPERTIES LABELS "pipeline;plain")
endif()
foreach(script failures files-layers odd-servers oracle overwrites push-answers push-chain)
    label_slow(pipeline/cli-${script})
endforeach()
label_directory_for_debian13()
