# SPDX-License-Identifier: Apache-2.0
foreach(module importcrons_plan importcrons_objects importcrons_observe importcrons_own_images)
    decant_test(unit ${module} SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c
        LINK decant_importcrons)
endforeach()
decant_scene_test(importcrons_images decant_importcrons)
