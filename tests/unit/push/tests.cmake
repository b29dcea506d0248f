# SPDX-License-Identifier: Apache-2.0
decant_test(unit push_read_back SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c LINK decant_push)
decant_test(unit encrypted_stream SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c LINK decant_push)
decant_test(unit changed_blocks LINK decant_push PkgConfig::ZSTD)
decant_test(unit push_progress SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c LINK decant_push)
decant_test(unit replacement LINK decant_catalogue
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/memory_store.c ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)
target_link_options(test_replacement PRIVATE LINKER:--wrap=dc_store_open)
decant_test(unit part_size SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/memory_store.c LINK decant_push)
decant_test(unit push_file SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c LINK decant_push)
target_link_options(test_push_file PRIVATE LINKER:--wrap=dc_digest_add)
decant_test(unit push_table
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c
    LINK decant_push PkgConfig::ZSTD)
decant_test(unit push_live
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_push)
foreach(call dc_file_read_at live_file_revalidate member_hash_path poll readdir)
    target_link_options(test_push_live PRIVATE LINKER:--wrap=${call})
endforeach()
foreach(test push_tracked push_unchanged)
    decant_test(unit ${test} LINK decant_push PkgConfig::ZSTD SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c
        ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/stored_chain.c)
endforeach()
foreach(call dc_file_read_at dc_fs_get_traits pack_open)
    target_link_options(test_push_unchanged PRIVATE LINKER:--wrap=${call})
endforeach()
