# SPDX-License-Identifier: Apache-2.0
# Tests of what users install. Each script is one test, and exits with 77 if it cannot run on this machine. A test
# named SCRIPT-VERSION compares the current version with that release.
set(older_releases library-0.1.0 library-0.2.0 library-0.3.0 library-0.4.0 library-0.5.0
    journals-0.1.0 journals-0.2.0 journals-0.3.0 journals-0.4.0 journals-0.5.0
    backups-0.1.0 backups-0.2.0 backups-0.3.0 backups-0.4.0 backups-0.5.0)
foreach(name IN ITEMS ${older_releases} library-0.6.0 journals-0.6.0 backups-0.6.0 agent chart images manifests monitoring
        openshift debian fips grpc hardening holes-0.6.0 installers plugin reduced workflows clone dockerfile release)
    string(REPLACE - ";" command ${name})
    add_test(NAME package/${name} CONFIGURATIONS prepared COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${command})
    set_tests_properties(package/${name} PROPERTIES
        LABELS package TIMEOUT 1800 SKIP_RETURN_CODE 77
        ENVIRONMENT DECANT_BUILD=${CMAKE_BINARY_DIR})
endforeach()
# Each needs a build of its release.
foreach(name IN LISTS older_releases)
    set_tests_properties(package/${name} PROPERTIES LABELS release)
endforeach()
# It compiles everything once more.
set_tests_properties(package/clone PROPERTIES LABELS release)
# It installs a toolchain in a container, and compiles everything there.
set_tests_properties(package/dockerfile PROPERTIES LABELS release TIMEOUT 3600)
# It compiles everything for two architectures.
set_tests_properties(package/release PROPERTIES LABELS release TIMEOUT 3600)

add_executable(worker_pods worker_pods.c)
target_link_libraries(worker_pods PRIVATE decant_shared)
set_target_properties(worker_pods PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
