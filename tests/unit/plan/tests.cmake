# SPDX-License-Identifier: Apache-2.0
set(parts validate import cache clone cloud fallback provision proxy quota fill worker shared_worker rebind replace cleanup history stall world)
if(DECANT_SANITIZE)
    list(REMOVE_ITEM parts world) # it explores for minutes then, where the tables run the same code
endif()
foreach(part ${parts})
    set(world)
    if(part STREQUAL "world")
        set(world ${CMAKE_CURRENT_LIST_DIR}/plan_world.c ${CMAKE_CURRENT_LIST_DIR}/plan_nature.c
            ${CMAKE_CURRENT_LIST_DIR}/plan_works.c ${CMAKE_CURRENT_LIST_DIR}/plan_copies.c
            ${CMAKE_CURRENT_LIST_DIR}/plan_uploads.c)
    endif()
    decant_test(unit plan_${part} SOURCES ${CMAKE_CURRENT_LIST_DIR}/plan_fixture.c ${world} LINK decant_plan)
    target_compile_definitions(test_plan_${part} PRIVATE PLAN_GOLDEN_DIR="${CMAKE_CURRENT_LIST_DIR}/golden")
endforeach()

if(TARGET test_plan_world)
    set_tests_properties(unit/plan_world PROPERTIES LABELS "unit;plain")
endif()

# What the tests are worth: each branch of the plan, and the important ways to break it. All of them
# take long: cmake --build build --target plan_mutants.
find_program(PYTHON3 python3)
find_program(GCC gcc)
if(PYTHON3 AND GCC AND NOT DECANT_SANITIZE)
    set(plan_lab ${CMAKE_COMMAND} -E env CC=${GCC} ${PYTHON3} ${CMAKE_CURRENT_LIST_DIR})
    add_test(NAME unit/plan_coverage COMMAND ${plan_lab}/plan_coverage)
    add_test(NAME unit/plan_mutants COMMAND ${plan_lab}/plan_mutants --few)
    set_tests_properties(unit/plan_coverage unit/plan_mutants PROPERTIES LABELS "unit;plain" TIMEOUT 900)
    add_custom_target(plan_mutants COMMAND ${plan_lab}/plan_mutants USES_TERMINAL)
endif()
