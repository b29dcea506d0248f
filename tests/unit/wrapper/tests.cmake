# SPDX-License-Identifier: Apache-2.0
decant_test(unit wrapper_disk_selection LINK stages_of_tests decant_wrapper)
decant_test(unit disk_in_archive
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tar.c ${PROJECT_SOURCE_DIR}/tests/lib/puller.c
        ${PROJECT_SOURCE_DIR}/tests/lib/pack.c
    LINK stages_of_tests decant_wrapper)
