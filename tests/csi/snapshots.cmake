# SPDX-License-Identifier: Apache-2.0
# Tests snapshots and clones on loop-mounted file systems with and without reflinks.
decant_test(csi driver_snapshots SOURCES driver_fixture.c driver_calls.c snap_calls.c
    ${PROJECT_SOURCE_DIR}/tests/lib/tool.c LINK decant_attach)
add_dependencies(test_driver_snapshots decant-csi)
set_tests_properties(csi/driver_snapshots PROPERTIES SKIP_RETURN_CODE 77
    ENVIRONMENT "DECANT_CSI=$<TARGET_FILE:decant-csi>;TSAN_OPTIONS=ignore_noninstrumented_modules=1")
