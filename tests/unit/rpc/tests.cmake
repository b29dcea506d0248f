# SPDX-License-Identifier: Apache-2.0
foreach(module rpc rpc_health rpc_keepalive rpc_raw rpc_tls rpc_unix)
    decant_test(unit ${module} SOURCES rpc_fixture.c LINK decant_rpc)
endforeach()
target_link_options(test_rpc_keepalive PRIVATE -Wl,--wrap=grpc_channel_create -Wl,--wrap=grpc_server_create)
decant_test(unit rpc_certs SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c rpc_fixture.c LINK decant_rpc PkgConfig::OPENSSL)
foreach(module error_details deadlock_detection global_settings msg redact rpc_bulk rpc_example rpc_workers trim_memory wire)
    decant_test(unit ${module} LINK decant_rpc)
endforeach()
foreach(module error_details deadlock_detection global_settings redact rpc rpc_bulk rpc_certs rpc_example rpc_health rpc_keepalive rpc_raw rpc_tls rpc_unix wire)
    target_compile_definitions(test_${module} PRIVATE
        DECANT_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
        DECANT_PROTO_DESC="${CMAKE_BINARY_DIR}/gen/proto.desc")
    # gRPC is not instrumented, so the thread sanitizer cannot see its synchronisation.
    set_tests_properties(unit/${module} PROPERTIES
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()
add_dependencies(test_redact proto_desc)

# This test needs the pinned Go modules, so it belongs to the layer that downloads them.
set(csi_tests ${PROJECT_SOURCE_DIR}/tests/csi)
add_executable(proto_facts ${csi_tests}/proto_facts.c)
target_link_libraries(proto_facts PRIVATE decant_base decant_messages)
set_target_properties(proto_facts PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_dependencies(proto_facts proto_desc)
add_test(NAME csi/descriptors CONFIGURATIONS prepared
    COMMAND ${csi_tests}/descriptors $<TARGET_FILE:proto_facts> ${CMAKE_BINARY_DIR}/gen/proto.desc)
set_tests_properties(csi/descriptors PROPERTIES LABELS csi TIMEOUT 900 SKIP_RETURN_CODE 77)

# For perf/rpc/run, which builds it.
add_executable(rpc_bench EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/perf/rpc/bench.c)
target_link_libraries(rpc_bench PRIVATE decant_rpc)
set_target_properties(rpc_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

add_executable(agent_bench EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/perf/agent/bench.c)
target_link_libraries(agent_bench PRIVATE decant_rpc)
set_target_properties(agent_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
target_link_options(test_rpc_health PRIVATE -Wl,--wrap=grpc_completion_queue_next)
target_link_options(test_rpc_tls PRIVATE -Wl,--wrap=stat)
target_link_options(test_rpc_workers PRIVATE -Wl,--wrap=pthread_cond_signal)
