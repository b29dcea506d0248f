# SPDX-License-Identifier: Apache-2.0
foreach(module runtime_ca runtime_cert_rotation)
    decant_test(unit ${module} SOURCES ca_fixture.c LINK decant_runtime PkgConfig::OPENSSL)
endforeach()
decant_test(unit runtime_certs LINK decant_runtime PkgConfig::OPENSSL
    SOURCES ca_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
        ${PROJECT_SOURCE_DIR}/tests/unit/kube/kube_fixture.c)
decant_test(unit runtime_scraper_access LINK decant_runtime
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
        ${PROJECT_SOURCE_DIR}/tests/unit/kube/kube_fixture.c)
set_tests_properties(unit/runtime_scraper_access PROPERTIES
    ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")

# These tests use a scripted API server, and the HTTP endpoints of the PVC controller.
foreach(module runtime_controllers runtime_http)
    decant_test(unit ${module} LINK decant_claims
        SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
            ${PROJECT_SOURCE_DIR}/tests/unit/kube/kube_fixture.c)
    set_tests_properties(unit/${module} PROPERTIES
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()
target_link_options(test_runtime_controllers PRIVATE -Wl,--wrap=dc_loop_timer_arm)
decant_scene_test(runtime_restored_objects decant_runtime)
decant_test(unit driver_table LINK decant_runtime)
target_compile_definitions(test_driver_table PRIVATE
    PAGE="${PROJECT_SOURCE_DIR}/deploy/docs/reference/storage-drivers.md")
decant_scene_test(runtime_claim_selector decant_runtime)
decant_scene_test(runtime_dependents decant_runtime)
decant_scene_test(runtime_volume_node decant_runtime)
