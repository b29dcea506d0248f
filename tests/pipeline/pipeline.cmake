# SPDX-License-Identifier: Apache-2.0
# Tests of the engine's real stages, between a misbehaving HTTP server and real targets.
set(pipeline_lib ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
    ${PROJECT_SOURCE_DIR}/tests/lib/tool.c ${PROJECT_SOURCE_DIR}/tests/lib/image.c ${PROJECT_SOURCE_DIR}/tests/pipeline/fixture.c)
decant_test(pipeline fill_device
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/pipeline/child_fill.c LINK decant_fill)
decant_test(pipeline fill_http
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/lib/fault.c LINK decant_fill)
decant_test(pipeline fill_footer
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/lib/flat_make.c LINK decant_fill)
decant_test(pipeline fill_resume SOURCES ${pipeline_lib} LINK decant_fill)
decant_test(pipeline fill_checksum
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/lib/qcow2_make.c LINK decant_fill)
decant_test(pipeline fill_distant
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/lib/qcow2_make.c LINK decant_fill)
decant_test(pipeline fill_again
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/pipeline/child_fill.c LINK decant_fill)
decant_test(pipeline fill_mirrors
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/pipeline/share_fixture.c LINK decant_fill)
decant_test(pipeline fill_packed
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/lib/pack.c
        ${PROJECT_SOURCE_DIR}/tests/lib/fault.c LINK decant_fill)
decant_test(pipeline fill_guard SOURCES ${pipeline_lib} LINK decant_fill)
decant_test(pipeline fill_run SOURCES ${pipeline_lib} LINK decant_fill)
decant_test(pipeline fill_service SOURCES ${pipeline_lib} LINK decant_fill)
decant_test(pipeline fill_ways SOURCES ${pipeline_lib} LINK decant_fill)
label_slow(pipeline/fill_ways)
decant_test(pipeline fill_torture
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/lib/fault.c LINK decant_fill)
decant_test(pipeline fill_tls SOURCES ${pipeline_lib} LINK decant_fill)
decant_test(pipeline fill_share
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/pipeline/share_fixture.c
        ${PROJECT_SOURCE_DIR}/tests/lib/pack.c ${PROJECT_SOURCE_DIR}/tests/lib/qcow2_make.c
    LINK decant_fill)
decant_test(pipeline fill_share_ends
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/pipeline/share_fixture.c
        ${PROJECT_SOURCE_DIR}/tests/lib/pack.c
    LINK decant_fill)
decant_test(pipeline fill_share_resume
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/pipeline/share_fixture.c
    LINK decant_fill)
decant_test(pipeline fill_thin
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/pipeline/share_fixture.c
    LINK decant_fill)
decant_test(pipeline fill_share_faults
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/pipeline/share_fixture.c
    LINK decant_fill)
target_link_options(test_fill_share_faults PRIVATE -Wl,--wrap=pread -Wl,--wrap=pwrite
    -Wl,--wrap=fdatasync)
decant_test(pipeline fill_zeroing
    SOURCES ${pipeline_lib} ${PROJECT_SOURCE_DIR}/tests/lib/qcow2_make.c LINK decant_fill)
target_link_options(test_fill_zeroing PRIVATE -Wl,--wrap=fallocate)
decant_test(pipeline probe SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/http_server.c
    ${PROJECT_SOURCE_DIR}/tests/lib/flat_make.c LINK decant_fill)
# Lets tests/lib/fault.h make allocations fail.
foreach(test fill_http fill_packed fill_torture)
    target_link_options(test_${test} PRIVATE
        -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=strdup)
endforeach()
decant_test(pipeline qcow2 SOURCES ${PROJECT_SOURCE_DIR}/tests/lib/image_read.c
    LINK stages_of_tests decant_format decant_source)

# Installs libdecant and builds programs with it outside the tree, as a vendor does.
add_executable(embed_call embed_call.c)
target_link_libraries(embed_call PRIVATE decant_rpc)
set_target_properties(embed_call PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME pipeline/embed COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed ${CMAKE_BINARY_DIR}
    $<TARGET_FILE:embed_call> ${DECANT_SANITIZE})
set_tests_properties(pipeline/embed PROPERTIES LABELS pipeline TIMEOUT 900
    ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")

# For perf/share/run.
add_executable(share_bench EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/perf/share/bench.c)
target_link_libraries(share_bench PRIVATE decant_fill)
set_target_properties(share_bench PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
# The smallest node and a large one, whatever this machine has.
foreach(name qcow2 fill_checksum fill_packed)
    repeat_with_processors(pipeline ${name} 1 16)
endforeach()
# With fewer than four processors, the event loop receives all data.
foreach(name fill_again fill_device fill_http fill_mirrors fill_resume fill_tls fill_torture)
    repeat_with_processors(pipeline ${name} 16)
endforeach()
