# SPDX-License-Identifier: Apache-2.0
foreach(module restores_plan restores_initial_status restores_observe restores_vm_revisions restores_requests)
    decant_test(unit ${module} LINK decant_restores SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c)
endforeach()
decant_scene_test(restores_volumes decant_restores)
decant_scene_test(restores_undo decant_restores)
decant_scene_test(restores_old_volumes decant_restores)
decant_test(unit restores_decisions LINK decant_restores)
decant_scene_test(restores_conflicts decant_restores)
