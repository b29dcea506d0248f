# SPDX-License-Identifier: Apache-2.0
foreach(module snapshots_workload snapshots_begin snapshots_freeze snapshots_group snapshots_group_plan snapshots_hooks snapshots_plan snapshots_objects snapshots_references snapshots_schedule_plan)
    decant_test(unit ${module} LINK decant_snapshots)
endforeach()
decant_test(unit snapshots_observe LINK decant_snapshots SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c)
decant_test(unit snapshots_run_hooks LINK decant_snapshots)
foreach(function dc_clock_ms dc_clock_wall_ms dc_loop_timer_arm dc_loop_timer_disarm dc_kube_exec_start dc_kube_exec_cancel dc_kube_start)
    target_link_options(test_snapshots_run_hooks PRIVATE -Wl,--wrap=${function})
endforeach()
