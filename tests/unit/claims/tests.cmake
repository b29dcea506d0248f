# SPDX-License-Identifier: Apache-2.0
foreach(module claims_metrics claims_clone claims_docker_login claims_source
        claims_source_status claims_hidden_claim
        claims_choose_node claims_status claims_volume claims_probes claims_burst claims_backlog)
    decant_test(unit ${module} LINK decant_claims)
endforeach()

decant_test(unit claims_fill_stream LINK decant_claims)
target_link_options(test_claims_fill_stream PRIVATE -Wl,--wrap=dc_old_agents_call -Wl,--wrap=dc_control_enqueue)
decant_test(unit claims_entry SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/fault.c LINK decant_claims)
target_link_options(test_claims_entry PRIVATE -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=strdup)

# Before a server that plays a script.
foreach(module claims_fill_status claims_status_event claims_upload_status)
    decant_test(unit ${module} LINK decant_claims
        SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
            ${PROJECT_SOURCE_DIR}/tests/unit/kube/kube_fixture.c)
    set_tests_properties(unit/${module} PROPERTIES
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()
foreach(module claims_made_from claims_new_volume claims_observe claims_observe_nodes claims_placement claims_device_clone claims_worker
        claims_observe_worker claims_import_probe claims_direct_mode)
    decant_test(unit ${module} SOURCES ${CMAKE_CURRENT_LIST_DIR}/observe_fixture.c LINK decant_claims)
endforeach()
target_link_options(test_claims_import_probe PRIVATE -Wl,--wrap=dc_old_agents_call -Wl,--wrap=dc_old_agent_cancel
    -Wl,--wrap=dc_kube_start)
decant_test(unit claims_datavolume_right LINK decant_claims SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c)
target_compile_definitions(test_claims_datavolume_right PRIVATE
    ADMISSION_YAML="${PROJECT_SOURCE_DIR}/deploy/cdi/admission.yaml")
