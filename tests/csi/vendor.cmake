# SPDX-License-Identifier: Apache-2.0
# A fake CSI node plugin that follows a test's script.
add_executable(fake-plugin fake_plugin_main.c)
target_include_directories(fake-plugin PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(fake-plugin PRIVATE decant_attach)
set_target_properties(fake-plugin PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

decant_test(csi vendor SOURCES fake_plugin.c ${PROJECT_SOURCE_DIR}/tests/lib/image.c
    LINK decant_attach)
add_dependencies(test_vendor fake-plugin)
set_tests_properties(csi/vendor PROPERTIES SKIP_RETURN_CODE 77
    ENVIRONMENT "FAKE_PLUGIN=$<TARGET_FILE:fake-plugin>;TSAN_OPTIONS=ignore_noninstrumented_modules=1")

# Kills the agent or the driver at each step of an import. Wrapped functions add the kill points to the agent.
add_executable(dying-agent dying_agent.c)
target_link_libraries(dying-agent PRIVATE decant_node)
target_link_options(dying-agent PRIVATE
    LINKER:--wrap=dc_journal_save,--wrap=dc_journal_step,--wrap=dc_journal_remove,--wrap=dc_csi_call)
set_target_properties(dying-agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

decant_test(csi kill LINK decant_attach
    SOURCES agent_process.c driver_fixture.c driver_calls.c fake_plugin.c
        ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c ${PROJECT_SOURCE_DIR}/tests/lib/image.c)
add_dependencies(test_kill dying-agent fake-plugin decant-csi)
set(kill_environment DECANT_CSI=$<TARGET_FILE:decant-csi> FAKE_PLUGIN=$<TARGET_FILE:fake-plugin>
    DYING_AGENT=$<TARGET_FILE:dying-agent> TSAN_OPTIONS=ignore_noninstrumented_modules=1)
set_tests_properties(csi/kill PROPERTIES SKIP_RETURN_CODE 77 ENVIRONMENT "${kill_environment}")
