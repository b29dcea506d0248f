# SPDX-License-Identifier: Apache-2.0
# These tests use the API server in DECANT_TEST_KUBECONFIG, and are skipped without one.
decant_test(cluster kube_live SOURCES live.c LINK decant_kube)
decant_test(cluster kube_live_watch SOURCES live.c LINK decant_kube)
set_tests_properties(cluster/kube_live cluster/kube_live_watch PROPERTIES SKIP_RETURN_CODE 77)

# A helper for the cluster case workload_fields.
add_executable(workload_parts workload_parts.c)
target_link_libraries(workload_parts PRIVATE decant_snapshots)
set_target_properties(workload_parts PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

# Checks that a real cluster follows the rules that tests/sim checks in the simulation. Requires CSI and snapshots.
decant_test(cluster real_rules SOURCES live.c LINK decant_kube simulation_rules)
set_tests_properties(cluster/real_rules PROPERTIES SKIP_RETURN_CODE 77)
