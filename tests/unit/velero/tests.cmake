# SPDX-License-Identifier: Apache-2.0
decant_scene_test(velero_verdict decant_velero)
decant_test(unit velero_plugin SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/rpc_certs.c LINK decant_velero)
target_compile_definitions(test_velero_plugin PRIVATE DECANT_VELERO="$<TARGET_FILE:decant-velero>")
add_dependencies(test_velero_plugin decant-velero)
# gRPC is not instrumented, so the thread sanitizer cannot see its synchronisation.
set_tests_properties(unit/velero_plugin PROPERTIES ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
