# SPDX-License-Identifier: Apache-2.0
foreach(module datavolumes_plan datavolumes_choose_class datavolumes_describe datavolumes_objects
        datavolumes_observe datavolumes_retry)
    decant_test(unit ${module} LINK decant_datavolumes)
endforeach()
