# SPDX-License-Identifier: Apache-2.0
set(parts validate import cache clone cloud fallback provision proxy quota enlarge fill worker reader shared_worker rebind replace cleanup history
    stall agent_history fencing decision steps world)
if(DECANT_SANITIZE)
    list(REMOVE_ITEM parts world) # With sanitizers it takes minutes, and the table tests cover the same code.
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
