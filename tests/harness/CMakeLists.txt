# SPDX-License-Identifier: Apache-2.0
# Tests of the scripts that prepare a machine and select the tests.
foreach(script IN ITEMS packages resume shares)
    add_test(NAME pipeline/harness-${script} CONFIGURATIONS prepared COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script})
    set_tests_properties(pipeline/harness-${script} PROPERTIES LABELS pipeline TIMEOUT 900 SKIP_RETURN_CODE 77)
endforeach()
