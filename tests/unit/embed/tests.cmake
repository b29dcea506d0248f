# SPDX-License-Identifier: Apache-2.0
decant_test(unit reused_error LINK decant_embed)
target_link_options(test_reused_error PRIVATE LINKER:--wrap=calloc,--wrap=epoll_wait)

foreach(kind with without)
    add_executable(host_${kind}_grpc ${CMAKE_CURRENT_LIST_DIR}/host.c)
    target_include_directories(host_${kind}_grpc PRIVATE ${PROJECT_SOURCE_DIR}/tests)
    target_link_libraries(host_${kind}_grpc PRIVATE libdecant)
    set_target_properties(host_${kind}_grpc PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    add_test(NAME unit/host_${kind}_grpc COMMAND host_${kind}_grpc ${kind})
    set_tests_properties(unit/host_${kind}_grpc PROPERTIES LABELS unit TIMEOUT 900
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()
target_link_libraries(host_with_grpc PRIVATE GRPC::GRPC)
target_link_options(host_with_grpc PRIVATE LINKER:--no-as-needed)
