# SPDX-License-Identifier: Apache-2.0
foreach(module datasources_plan datasources_observe datasources_objects)
    decant_test(unit ${module} SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c
        LINK decant_datasources)
endforeach()
decant_test(unit runtime_claim_data LINK decant_runtime)
