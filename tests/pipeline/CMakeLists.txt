# SPDX-License-Identifier: Apache-2.0
include(pipeline.cmake OPTIONAL)
label_directory_for_debian13()

# The root of Debian 13 has no Go, and the thread sanitizer does not understand Go's runtime.
if(NOT DECANT_SANITIZE MATCHES thread)
    add_test(NAME pipeline/embed-go CONFIGURATIONS prepared
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed-go ${CMAKE_BINARY_DIR} ${DECANT_SANITIZE})
    set_tests_properties(pipeline/embed-go PROPERTIES LABELS pipeline TIMEOUT 900)
endif()
