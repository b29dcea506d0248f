# SPDX-License-Identifier: Apache-2.0
# Defines the targets format (rewrites files), tidy, lint (all lint checks) and check (lint, then the unit tests).
# Include this file after the tests.

set(lint ${PROJECT_SOURCE_DIR}/tests/lint)
add_custom_target(format COMMAND ${lint}/format.sh --fix USES_TERMINAL VERBATIM)
add_custom_target(tidy COMMAND ${lint}/check ${CMAKE_BINARY_DIR} tidy USES_TERMINAL VERBATIM)
add_custom_target(lint COMMAND ${lint}/check ${CMAKE_BINARY_DIR} USES_TERMINAL VERBATIM)
# The checks need the generated headers, and compare the manual with the programs' --help.
set(programs decant decant-controller decant-node decant-gateway decant-csi)
add_dependencies(tidy decant_messages)
add_dependencies(lint decant_messages ${programs})

if(DECANT_TESTS)
    get_property(unit_tests DIRECTORY ${PROJECT_SOURCE_DIR}/tests/unit
        PROPERTY BUILDSYSTEM_TARGETS)
    add_custom_target(check
        COMMAND ${CMAKE_CTEST_COMMAND} --test-dir ${CMAKE_BINARY_DIR} -L unit
            --output-on-failure --no-tests=error --progress
        COMMAND ${lint}/check ${CMAKE_BINARY_DIR}
        USES_TERMINAL VERBATIM)
    add_dependencies(check decant_messages ${programs} ${unit_tests})
endif()

# The self-test verifies that each check finds a planted error. It runs only scripts, so builds with sanitizers do
# not repeat it.
if(DECANT_TESTS AND NOT DECANT_SANITIZE)
    add_test(NAME lint/selftest CONFIGURATIONS prepared COMMAND ${lint}/selftest)
    set_tests_properties(lint/selftest PROPERTIES LABELS lint TIMEOUT 900)
endif()
