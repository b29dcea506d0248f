# SPDX-License-Identifier: Apache-2.0
# Exports followed by imports, with a complete agent and the controller's code for status and manifests.
set(roundtrip_lib ${PROJECT_SOURCE_DIR}/tests/lib)
tests_share(objects ${PROJECT_SOURCE_DIR}/tests/unit/node/agent_fixture.c ${PROJECT_SOURCE_DIR}/tests/unit/node/agent_plugin.c ${PROJECT_SOURCE_DIR}/tests/unit/node/resume_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c
    ${roundtrip_lib}/http_server.c ${roundtrip_lib}/image.c ${roundtrip_lib}/tar.c ${roundtrip_lib}/test.c)
add_executable(roundtrip_agent ${PROJECT_SOURCE_DIR}/tests/cli/roundtrip_agent.c
    ${PROJECT_SOURCE_DIR}/tests/cli/roundtrip_controller.c ${objects})
target_include_directories(roundtrip_agent PRIVATE ${PROJECT_SOURCE_DIR}/tests ${CMAKE_CURRENT_LIST_DIR})
target_link_libraries(roundtrip_agent PRIVATE decant_node decant_exports PkgConfig::OPENSSL PkgConfig::CMOCKA)
target_link_options(roundtrip_agent PRIVATE LINKER:--wrap=dc_paths_is_mount)
set_target_properties(roundtrip_agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME pipeline/roundtrip CONFIGURATIONS prepared
    COMMAND ${PROJECT_SOURCE_DIR}/tests/cli/roundtrip $<TARGET_FILE:decant> $<TARGET_FILE:roundtrip_agent>)
set_tests_properties(pipeline/roundtrip PROPERTIES LABELS pipeline TIMEOUT 900 COST 60 SKIP_RETURN_CODE 77
    ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
decant_test(unit exports_manifests LINK decant_exports)
