# SPDX-License-Identifier: Apache-2.0
foreach(module datavolumes_plan datavolumes_choose_class datavolumes_failure datavolumes_objects
        datavolumes_observe)
    decant_test(unit ${module} LINK decant_datavolumes)
endforeach()
