# SPDX-License-Identifier: Apache-2.0
decant_test(unit retention_decision LINK decant_catalogue SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/fault.c)
target_link_options(test_retention_decision PRIVATE -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=strdup)
decant_scene_test(pushed_disks "decant_catalogue;decant_runtime")
target_link_options(test_pushed_disks PRIVATE -Wl,--wrap=dc_catalogue_group)
decant_scene_test(choose_backup "decant_catalogue;decant_runtime")
target_link_options(test_choose_backup PRIVATE
    -Wl,--wrap=dc_catalogue_read -Wl,--wrap=dc_catalogue_read_markers -Wl,--wrap=dc_catalogue_read_latest
    -Wl,--wrap=dc_catalogue_read_many -Wl,--wrap=dc_prefix_list_versions)

add_library(bucket_tables STATIC
    ${CMAKE_CURRENT_LIST_DIR}/bucket_tables.c ../lib/memory_store.c ../lib/fault.c ../lib/dir_fixture.c)
target_include_directories(bucket_tables PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(bucket_tables PUBLIC decant_catalogue PkgConfig::CMOCKA)
target_link_options(bucket_tables INTERFACE LINKER:--wrap=malloc,--wrap=calloc,--wrap=strdup,--wrap=reallocarray)
foreach(module catalogue read_backup remove_backup)
    decant_test(unit ${module} LINK bucket_tables)
endforeach()
decant_test(unit sync_backups LINK bucket_tables decant_node)
decant_test(unit catalogue_scale LINK bucket_tables decant_node)
target_link_options(test_catalogue_scale PRIVATE
    LINKER:--wrap=dc_json_strings_contain,--wrap=dc_backup_is_good,--wrap=dc_get_memory_limit)
