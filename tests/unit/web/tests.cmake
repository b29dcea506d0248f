# SPDX-License-Identifier: Apache-2.0
foreach(module metrics http_server web_prometheus_text)
    decant_test(unit ${module} LINK decant_web)
endforeach()
# The node directory defines the other test. Both make allocations fail.
foreach(module metrics node_metrics)
    target_sources(test_${module} PRIVATE ${PROJECT_SOURCE_DIR}/tests/lib/fault.c)
    target_link_options(test_${module} PRIVATE
        -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=strdup)
endforeach()
decant_test(unit https_server LINK decant_web PkgConfig::OPENSSL PkgConfig::CURL
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c)
set_tests_properties(unit/http_server unit/https_server PROPERTIES
    ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
target_link_options(test_http_server PRIVATE -Wl,--wrap=dc_clock_ns -Wl,--wrap=socket)

# Parses the metrics pages as a scraper does, and compares the programs' metrics with the manual.
add_dependencies(test_metrics test_node_metrics test_claims_metrics)
add_test(NAME unit/metrics_page
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/metrics_page.py $<TARGET_FILE:test_metrics> --page)
add_test(NAME unit/node_metrics_page
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/metrics_page.py
        --table ${PROJECT_SOURCE_DIR}/deploy/docs/reference/metrics.md
        $<TARGET_FILE:test_node_metrics> --page)
add_test(NAME unit/claims_metrics_page
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/metrics_page.py
        --part-of-table ${PROJECT_SOURCE_DIR}/deploy/docs/reference/metrics.md
        $<TARGET_FILE:test_claims_metrics> --page)
set_tests_properties(unit/metrics_page unit/node_metrics_page unit/claims_metrics_page PROPERTIES
    LABELS unit TIMEOUT 900 SKIP_RETURN_CODE 77)
