# SPDX-License-Identifier: Apache-2.0
# Each file tests/unit/LIBRARY/test_NAME.c becomes the test unit/NAME, and is linked with decant_LIBRARY. An optional
# tests.cmake in the same directory declares the tests that need anything else. To leave a test out of a build, it
# appends NAME to `excluded_tests`.

# A table test that uses lib/scene.h.
function(decant_scene_test name library)
    set(lib ${PROJECT_SOURCE_DIR}/tests/lib)
    decant_test(unit ${name} LINK ${library}
        SOURCES ${lib}/scene.c ${lib}/scene_server.c ${lib}/view_fixture.c)
endfunction()

# add_unlisted_tests(DIRECTORY LIBRARY) adds the tests that the directory's tests.cmake neither declares nor excludes.
function(add_unlisted_tests directory library)
    get_property(declared DIRECTORY PROPERTY TESTS)
    list(REMOVE_ITEM declared ${tests_before}) # If another directory uses the same name, add_executable() fails.
    list(TRANSFORM declared REPLACE "^.*/" "") # A test can belong to any layer.
    file(GLOB sources ${directory}/test_*.c)
    foreach(source IN LISTS sources)
        string(REGEX REPLACE ".*/test_(.*)\\.c$" "\\1" name ${source})
        if(NOT name IN_LIST declared AND NOT name IN_LIST excluded_tests)
            decant_test(unit ${name} DIRECTORY ${directory} LINK decant_${library})
        endif()
    endforeach()
endfunction()

# The directories of tests that do not belong to one library.
set(without_library decisions install roundtrip)

# has_threads(LIBRARY RET): whether the library starts threads, or is called from the RPC runtime's threads.
function(has_threads library ret)
    set(sources)
    foreach(parent . driver driver/* populator populator/*)
        file(GLOB found ${PROJECT_SOURCE_DIR}/${parent}/${library}/*.c ${PROJECT_SOURCE_DIR}/${parent}/${library}/*/*.c)
        list(APPEND sources ${found})
    endforeach()
    if(NOT sources AND NOT library IN_LIST without_library)
        message(FATAL_ERROR "tests/unit/${library} has no source directory of the same name. Rename it after the "
            "library that it tests, or add the library's parent directory to has_threads().")
    endif()
    set(${ret} OFF PARENT_SCOPE)
    foreach(source IN LISTS sources)
        file(STRINGS ${source} found REGEX "pthread_create\\(|dc_threads_start\\(|dc_rpc_[a-z_]+\\(" LIMIT_COUNT 1)
        if(found)
            set(${ret} ON PARENT_SCOPE)
            return()
        endif()
    endforeach()
endfunction()

# The directories whose code relies on libcurl, OpenSSL, libarchive or a compression library.
set(on_debian13 age archive bucket catalogue chain decode export files net push registry roundtrip sandbox source store wrapper)

add_custom_target(threads) # Builds the tests that have the label "threads".
file(GLOB test_directories CONFIGURE_DEPENDS */test_*.c */tests.cmake)
list(TRANSFORM test_directories REPLACE "/[^/]+$" "")
list(REMOVE_DUPLICATES test_directories)
foreach(test_directory IN LISTS test_directories)
    get_property(tests_before DIRECTORY PROPERTY TESTS)
    get_property(targets_before DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
    if(EXISTS ${test_directory}/tests.cmake)
        include(${test_directory}/tests.cmake)
    endif()
    cmake_path(GET test_directory FILENAME name)
    add_unlisted_tests(${test_directory} ${name})
    get_property(tests DIRECTORY PROPERTY TESTS)
    get_property(targets DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
    list(REMOVE_ITEM tests ${tests_before} csi/descriptors)
    list(REMOVE_ITEM targets ${targets_before} rpc_bench agent_bench tree_bench)
    has_threads(${name} threaded)
    if(threaded)
        set_property(TEST ${tests} APPEND PROPERTY LABELS threads)
        add_dependencies(threads ${targets})
    endif()
    if(name IN_LIST on_debian13)
        set_property(TEST ${tests} APPEND PROPERTY LABELS debian13)
        add_dependencies(debian13 ${targets})
    endif()
endforeach()
# This test's result depends on the version of Abseil.
set_property(TEST unit/deadlock_detection APPEND PROPERTY LABELS debian13)
add_dependencies(debian13 test_deadlock_detection)

# The programs that decisions/coverage and decisions/mutants link again.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS decisions/files.txt)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/decisions/files.txt rows REGEX "^[a-z]")
string(REGEX MATCHALL " test_[a-z0-9_*]+" patterns "${rows}")
list(TRANSFORM patterns STRIP)
list(JOIN patterns | patterns)
string(REPLACE * .* patterns "${patterns}")
get_property(programs DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
list(FILTER programs INCLUDE REGEX "^(${patterns})$")
add_custom_target(decision_tests)
add_dependencies(decision_tests ${programs})

# These tests are slow and single-threaded, so the thread sanitizer skips them.
if(DECANT_SANITIZE STREQUAL "thread")
    set_tests_properties(unit/archive_deferred_dir_meta unit/archive_refused unit/fill_table unit/flat_images unit/image_read
        unit/raw unit/runtime_cert_rotation unit/source_file unit/vhdx_read unit/vmdk_stream unit/volume unit/work_directory
        unit/source_connection_tuner unit/deflate64 unit/magic unit/encrypted_stream unit/vhdx_header
        PROPERTIES LABELS one-thread)
endif()

# Start the longest tests first, so that none runs alone at the end.
set_tests_properties(unit/image_read unit/decode unit/decode_kept unit/files_layers unit/runtime_cert_rotation
    unit/shared_child PROPERTIES COST 30)
