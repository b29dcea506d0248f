# SPDX-License-Identifier: Apache-2.0
decant_test(unit magic LINK stages_of_tests decant_format)
decant_test(unit raw SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/puller.c
    LINK stages_of_tests decant_format decant_filter)
set(qcow2_lib ${PROJECT_SOURCE_DIR}/tests/lib/qcow2_make.c
    ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c)
decant_test(unit qcow2_header SOURCES ${qcow2_lib} LINK stages_of_tests decant_format)
decant_test(unit qcow2_tables SOURCES ${qcow2_lib} LINK stages_of_tests decant_format)
target_link_options(test_qcow2_tables PRIVATE -Wl,--wrap=dc_stage_seek) # Counts the seeks.
decant_test(unit image_read SOURCES ${qcow2_lib} LINK stages_of_tests decant_format)
decant_test(unit flat_images SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/flat_make.c
    ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c LINK stages_of_tests decant_format)
decant_test(unit qcow2_stream SOURCES ${qcow2_lib} LINK stages_of_tests decant_format)
target_link_options(test_qcow2_stream PRIVATE -Wl,--wrap=fstatfs) # Pretends that the disk is nearly full.
decant_test(unit vmdk_header SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/vmdk_make.c
    LINK stages_of_tests decant_format)
decant_test(unit vmdk_descriptor LINK stages_of_tests decant_format)
decant_test(unit vmdk_stream SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/vmdk_make.c
    ${PROJECT_SOURCE_DIR}/tests/lib/puller.c LINK stages_of_tests decant_format)
decant_test(unit vmdk_read SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/vmdk_make.c
    ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c LINK stages_of_tests decant_format)
decant_test(unit vhdx_read SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/vhdx_make.c
    ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c LINK stages_of_tests decant_format)
decant_test(unit vhdx_header SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/vhdx_make.c
    ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c LINK stages_of_tests decant_format)
