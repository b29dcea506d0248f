# SPDX-License-Identifier: Apache-2.0
decant_test(unit store_contract SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/memory_store.c LINK decant_store)
decant_test(unit xml LINK decant_xml)
decant_test(unit s3_refusal SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c LINK decant_store)
decant_test(unit s3_completion SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c LINK decant_store)
foreach(function dc_backoff_random_ms dc_clock_ms dc_clock_ns)
    target_link_options(test_s3_completion PRIVATE -Wl,--wrap=${function})
endforeach()
