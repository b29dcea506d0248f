# SPDX-License-Identifier: Apache-2.0
foreach(module attach attach_state)
    decant_test(unit ${module} SOURCES attach_bench.c attach_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c
        LINK decant_attach)
    # Mounting needs privileges that unit tests do not have.
    target_link_options(test_${module} PRIVATE LINKER:--wrap=dc_paths_is_mount)
    # gRPC is not instrumented, so the thread sanitizer cannot see its synchronisation.
    set_tests_properties(unit/${module} PROPERTIES
        ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
endforeach()
decant_test(unit attach_paths SOURCES attach_fixture.c ${PROJECT_SOURCE_DIR}/tests/lib/dir_fixture.c LINK decant_attach)
