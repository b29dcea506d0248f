# SPDX-License-Identifier: Apache-2.0
foreach(module exports_backup_list exports_plan exports_schedule_plan exports_services exports_stored)
    decant_test(unit ${module} LINK decant_exports)
endforeach()
foreach(module exports_status exports_workload)
    decant_test(unit ${module} SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c LINK decant_exports)
endforeach()
decant_scene_test(exports_drill_result decant_exports)
decant_scene_test(exports_push_plan decant_exports)
