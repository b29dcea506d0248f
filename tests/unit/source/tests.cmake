# SPDX-License-Identifier: Apache-2.0
decant_test(unit source_file LINK decant_source)
target_link_options(test_source_file PRIVATE -Wl,--wrap=lseek) # Counts the seeks.
decant_test(unit mounted_image SOURCES source_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_source)
decant_test(unit source_blank SOURCES source_fixture.c LINK decant_source)
decant_test(unit source_stream SOURCES source_fixture.c LINK decant_source)
decant_test(unit fed_source SOURCES source_fixture.c LINK decant_source)
# Some devices cannot be polled. The test simulates one with a pipe.
target_link_options(test_source_stream PRIVATE -Wl,--wrap=epoll_ctl)
decant_test(unit source_faults
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c ${PROJECT_SOURCE_DIR}/tests/lib/fault.c
        source_fixture.c
    LINK decant_source)
# Lets tests/lib/fault.h make allocations fail.
target_link_options(test_source_faults PRIVATE
    -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=strdup)
decant_test(unit source_http
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c source_fixture.c LINK decant_source)
decant_test(unit parallel_ranges
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c source_fixture.c LINK decant_source)
decant_test(unit any_order
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c source_fixture.c LINK decant_source)
decant_test(unit source_restart
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c source_fixture.c LINK decant_source)
decant_test(unit source_registry
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c ${PROJECT_SOURCE_DIR}/tests/lib/pack.c
        ${PROJECT_SOURCE_DIR}/tests/lib/tar.c ${PROJECT_SOURCE_DIR}/tests/lib/oci_image.c
        source_fixture.c
    LINK decant_source)
decant_test(unit source_object
    SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c source_fixture.c LINK decant_source)
decant_test(unit registry_disk SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/tar.c LINK decant_source)
decant_test(unit checksum_url LINK decant_location)
