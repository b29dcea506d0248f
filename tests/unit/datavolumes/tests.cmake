# SPDX-License-Identifier: Apache-2.0
foreach(module datavolumes_plan datavolumes_choose_class datavolumes_failure datavolumes_objects
        datavolumes_observe datavolumes_decisions)
    decant_test(unit ${module} SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c
        LINK decant_datavolumes)
endforeach()
decant_scene_test(datavolumes_pvc_protection decant_datavolumes)
