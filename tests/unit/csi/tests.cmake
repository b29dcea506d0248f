# SPDX-License-Identifier: Apache-2.0
foreach(module format store)
    decant_test(unit csi_${module} SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_csi)
endforeach()
decant_test(unit csi_reflink SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_csi)
foreach(module copy_jobs freeze snapshot)
    decant_test(unit csi_${module} SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c snap_fixture.c LINK decant_csi)
endforeach()
foreach(call ioctl copy_file_range pwrite)
    target_link_options(test_csi_reflink PRIVATE -Wl,--wrap=${call})
endforeach()
target_link_options(test_csi_copy_jobs PRIVATE -Wl,--wrap=copy_file_range)
target_link_options(test_csi_freeze PRIVATE -Wl,--wrap=ioctl)
# The test can kill its process at each of these calls, which change the disk.
foreach(call mkdirat renameat unlinkat fsync ftruncate copy_file_range)
    target_link_options(test_csi_snapshot PRIVATE -Wl,--wrap=${call})
endforeach()
# By default, the thread sanitizer sleeps for a second at exit, and this test starts hundreds of processes.
set_tests_properties(unit/csi_snapshot PROPERTIES
    ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1 atexit_sleep_ms=0")
