# SPDX-License-Identifier: Apache-2.0
add_executable(ask_agent ask_agent.c)
target_link_libraries(ask_agent PRIVATE decant_rpc)
set_target_properties(ask_agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
