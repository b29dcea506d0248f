# SPDX-License-Identifier: Apache-2.0
foreach(module exports_backups exports_plan exports_schedule_plan exports_status exports_stored)
    decant_test(unit ${module} LINK decant_exports)
endforeach()
decant_test(unit exports_workload SOURCES ${PROJECT_SOURCE_DIR}/tests/unit/claims/observe_fixture.c LINK decant_exports)
