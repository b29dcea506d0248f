# SPDX-License-Identifier: Apache-2.0
decant_test(unit ancestry LINK decant_catalogue)
decant_test(unit retention_decision LINK decant_catalogue SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/fault.c)
target_link_options(test_retention_decision PRIVATE -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=strdup)
decant_scene_test(pushed_disks "decant_catalogue;decant_runtime")
decant_scene_test(choose_backup "decant_catalogue;decant_runtime")
target_link_options(test_choose_backup PRIVATE
    -Wl,--wrap=dc_catalogue_read -Wl,--wrap=dc_catalogue_read_markers -Wl,--wrap=dc_directory_list_versions)
