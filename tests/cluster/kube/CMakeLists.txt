# SPDX-License-Identifier: Apache-2.0
# Against the API server that DECANT_TEST_KUBECONFIG names; skipped where there is none.
decant_test(cluster kube_live SOURCES live.c LINK decant_kube)
decant_test(cluster kube_live_watch SOURCES live.c LINK decant_kube)
set_tests_properties(cluster/kube_live cluster/kube_live_watch PROPERTIES SKIP_RETURN_CODE 77)

# For the case workload_fields.
add_executable(workload_parts workload_parts.c)
target_link_libraries(workload_parts PRIVATE decant_snapshots)
set_target_properties(workload_parts PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# The rules that tests/sim holds the simulation to. They need CSI and snapshots, too.
decant_test(cluster real_rules SOURCES live.c LINK decant_kube simulation_rules)
set_tests_properties(cluster/real_rules PROPERTIES SKIP_RETURN_CODE 77)
