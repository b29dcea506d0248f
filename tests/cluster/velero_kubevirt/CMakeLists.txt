# SPDX-License-Identifier: Apache-2.0
# A helper for the cluster case velero.
add_executable(velero_kubevirt main.c)
target_link_libraries(velero_kubevirt PRIVATE decant_rpc decant_base)
set_target_properties(velero_kubevirt PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
