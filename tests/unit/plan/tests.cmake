# SPDX-License-Identifier: Apache-2.0
foreach(part validate import cache clone cloud fallback provision proxy quota enlarge fill worker reader shared_worker rebind
        clone_losses replace cleanup history stall agent_history fencing decision steps)
    decant_test(unit plan_${part} SOURCES plan_fixture.c LINK decant_plan)
    target_compile_definitions(test_plan_${part} PRIVATE PLAN_GOLDEN_DIR="${CMAKE_CURRENT_LIST_DIR}/golden")
endforeach()

if(DECANT_SANITIZE)
    list(APPEND excluded_tests plan_world) # With sanitizers it takes minutes, and the table tests cover the same code.
else()
    decant_test(unit plan_world LINK decant_plan
        SOURCES plan_fixture.c plan_world.c plan_nature.c plan_works.c plan_copies.c plan_uploads.c)
    target_compile_definitions(test_plan_world PRIVATE PLAN_GOLDEN_DIR="${CMAKE_CURRENT_LIST_DIR}/golden")
    set_tests_properties(unit/plan_world PROPERTIES LABELS "unit;plain")
endif()
