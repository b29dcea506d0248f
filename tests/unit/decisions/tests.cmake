# SPDX-License-Identifier: Apache-2.0
# Checks the table tests of files.txt: every branch, and the important mutants. Trying all mutants
# takes long, so run the script `mutants` on the files that you change.
find_program(PYTHON3 python3)
if(PYTHON3 AND CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_GENERATOR STREQUAL Ninja AND NOT DECANT_SANITIZE
   AND NOT CMAKE_CROSSCOMPILING)
    set(lab ${CMAKE_COMMAND} -E env BUILD=${CMAKE_BINARY_DIR} ${PYTHON3} ${CMAKE_CURRENT_LIST_DIR})
    add_test(NAME unit/decision_coverage COMMAND ${lab}/coverage)
    add_test(NAME unit/decision_mutants COMMAND ${lab}/mutants --few)
    set_tests_properties(unit/decision_coverage unit/decision_mutants PROPERTIES LABELS "unit;plain" TIMEOUT 900)
endif()
