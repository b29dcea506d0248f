# SPDX-License-Identifier: Apache-2.0
decant_test(unit claims_fill_status LINK decant_claims)
target_link_options(test_claims_fill_status PRIVATE -Wl,--wrap=dc_agents_call -Wl,--wrap=dc_wake -Wl,--wrap=dc_work_runtime)

foreach(module claims_made_from claims_new_volume claims_observe claims_observe_nodes claims_placement claims_device_clone
        claims_worker claims_observe_worker claims_direct_mode claims_clone claims_choose_node claims_probe
        claims_handovers claims_rebind_check claims_safety_facts)
    decant_test(unit ${module} LINK decant_claims
        SOURCES ${CMAKE_CURRENT_LIST_DIR}/observe_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c)
endforeach()
foreach(function dc_work_next dc_work_state dc_work_key dc_work_runtime dc_wake_topic dc_agents_acquire_call_slot
        dc_call_agent dc_agent_answer dc_agents_notify)
    target_link_options(test_claims_handovers PRIVATE -Wl,--wrap=${function})
endforeach()
decant_test(unit claims_grants LINK decant_claims
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tool.c ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c)
target_compile_definitions(test_claims_grants PRIVATE ADMISSION_YAML="${PROJECT_SOURCE_DIR}/deploy/cdi/admission.yaml"
    RELEASED_POLICY_YAML="${CMAKE_CURRENT_LIST_DIR}/data/released-clone-policy.yaml")
decant_test(unit claims_classes LINK decant_shared SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c)
decant_test(unit claims_zeroing LINK decant_claims SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/view_fixture.c)
decant_scene_test(claims_evidence decant_claims)
target_link_options(test_claims_evidence PRIVATE -Wl,--wrap=dc_worker_share_pod,--wrap=dc_record_handover)
decant_scene_test(claims_released_volumes decant_claims)
target_link_options(test_claims_released_volumes PRIVATE
    -Wl,--wrap=dc_query_handover,--wrap=dc_forget_handover_key)
decant_test(unit claims_renewed_url LINK decant_shared)
decant_scene_test(claims_duplicates decant_claims)
decant_scene_test(claims_fast_paths decant_claims)
decant_scene_test(claims_replaced_volumes decant_claims)
foreach(function dc_query_handover dc_forget_handover_key dc_find_recording_agents dc_call_agent dc_agent_answer
        dc_agents_notify)
    target_link_options(test_claims_replaced_volumes PRIVATE -Wl,--wrap=${function})
endforeach()
decant_scene_test(upgrade_exception decant_claims)
