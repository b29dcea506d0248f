# SPDX-License-Identifier: Apache-2.0
# Tests of the unmodified reference driver with the agent's CSI client. They are skipped without root and loop
# devices.
function(driver_test name)
    decant_test(csi ${name} SOURCES driver_fixture.c driver_calls.c ${ARGN} LINK decant_attach)
    add_dependencies(test_${name} decant-csi)
    set_tests_properties(csi/${name} PROPERTIES SKIP_RETURN_CODE 77
        ENVIRONMENT "DECANT_CSI=$<TARGET_FILE:decant-csi>;TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endfunction()

driver_test(driver_attach)
driver_test(driver_attached)
driver_test(driver_changed_blocks snap_calls.c ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)
driver_test(driver_grow)
driver_test(driver_health)
driver_test(driver_network_disk snap_calls.c ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)
driver_test(driver_parameters snap_calls.c ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)
driver_test(driver_rules)
include(mortal.cmake)

include(snapshots.cmake)

# sanity_test(NAME ARGS...) runs csi-sanity with these arguments. The first run builds csi-sanity.
function(sanity_test name)
    add_test(NAME csi/sanity-${name} CONFIGURATIONS prepared
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/sanity ${ARGN} $<TARGET_FILE:decant-csi>)
    set_tests_properties(csi/sanity-${name} PROPERTIES LABELS csi TIMEOUT 900 SKIP_RETURN_CODE 77)
endfunction()

sanity_test(block --access block)
sanity_test(mount --access mount)
# Sizes that are not a multiple of the sector size or the page size.
sanity_test(odd-block --access block --size 100000001)
sanity_test(odd-mount --access mount --size 419430913)
sanity_test(xfs --access mount --disk xfs --size 419430400)
sanity_test(ext4 --access block --disk ext4 --size 104858112)
sanity_test(attach --access mount --attach)
sanity_test(attach-block --access block --attach)
sanity_test(no-stage --access mount --no-stage)
sanity_test(no-stage-block --access block --no-stage --attach)

include(vendor.cmake)
