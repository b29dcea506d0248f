# SPDX-License-Identifier: Apache-2.0
decant_test(unit files_layers SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
    ${PROJECT_SOURCE_DIR}/tests/lib/tar.c LINK decant_fill)
target_link_options(test_files_layers PRIVATE -Wl,--wrap=syncfs -Wl,--wrap=renameat -Wl,--wrap=dc_loop_timer_arm)
decant_test(unit files_fill SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
    LINK decant_fill)
target_link_options(test_files_fill PRIVATE -Wl,--wrap=syncfs -Wl,--wrap=renameat)
repeat_with_processors(unit files_fill 16)
decant_test(unit page_cache_eviction LINK decant_files)
target_link_options(test_page_cache_eviction PRIVATE -Wl,--wrap=posix_fadvise)
