# SPDX-License-Identifier: Apache-2.0

# A plain `ctest` neither installs nor downloads anything. Tests that need the servers and tools that
# tests/run provides have CONFIGURATIONS prepared, and run only with `ctest -C prepared`.

# There are hundreds of test programs. Line tables are enough for their backtraces, and mold links
# them much faster. Use the debug preset to inspect a test's variables.
add_compile_options($<$<CONFIG:RelWithDebInfo>:-g1>)
find_program(MOLD mold)
if(MOLD AND NOT CMAKE_CROSSCOMPILING)
    add_link_options(-fuse-ld=mold)
endif()

# tests_share(RET SOURCE...) compiles these files once for all test programs, and returns their objects. They can
# include the headers of every library, and get the paths of the programs that fixtures start.
function(tests_share ret)
    set(objects)
    foreach(source IN LISTS ARGN)
        cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${CMAKE_CURRENT_LIST_DIR} NORMALIZE)
        cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR}/tests OUTPUT_VARIABLE target)
        string(REGEX REPLACE "[/.]" "_" target shared_${target})
        if(NOT TARGET ${target})
            add_library(${target} OBJECT ${source})
            target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
            target_link_libraries(${target} PRIVATE decant_claims decant_gateway decant_fill PkgConfig::CMOCKA)
            if(DECANT_SANITIZE AND target MATCHES "^shared_lib_") # These create and compare disks byte by byte.
                target_compile_options(${target} PRIVATE $<$<CONFIG:Debug>:-O1> ${DECANT_CHECKS_INLINE})
            endif()
            target_compile_definitions(${target} PRIVATE DECANT_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
                PLAN_GOLDEN_DIR="${PROJECT_SOURCE_DIR}/tests/unit/plan/golden"
                DECANT_NODE="$<TARGET_FILE:decant-node>" DECANT_GATEWAY="$<TARGET_FILE:decant-gateway>")
        endif()
        list(APPEND objects $<TARGET_OBJECTS:${target}>)
    endforeach()
    set(${ret} ${objects} PARENT_SCOPE)
endfunction()

# decant_test(LAYER NAME [DIRECTORY ...] [SOURCES ...] LINK ...) builds test_NAME.c as a cmocka program, labelled with
# its layer. DIRECTORY defaults to that of the calling file. Only a test that hangs reaches the timeout of 15 minutes.
function(decant_test layer name)
    cmake_parse_arguments(TEST "" DIRECTORY "SOURCES;LINK" ${ARGN})
    if(NOT TEST_DIRECTORY)
        set(TEST_DIRECTORY ${CMAKE_CURRENT_LIST_DIR})
    endif()
    tests_share(objects ${TEST_SOURCES} ${PROJECT_SOURCE_DIR}/tests/lib/skip.c ${PROJECT_SOURCE_DIR}/tests/lib/test.c)
    add_executable(test_${name} ${TEST_DIRECTORY}/test_${name}.c ${objects})
    target_include_directories(test_${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests)
    target_link_libraries(test_${name} PRIVATE ${TEST_LINK} PkgConfig::CMOCKA)
    set_target_properties(test_${name} PROPERTIES
        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    add_test(NAME ${layer}/${name} COMMAND test_${name})
    set_tests_properties(${layer}/${name} PROPERTIES LABELS ${layer} TIMEOUT 900 SKIP_RETURN_CODE 77
        ENVIRONMENT_MODIFICATION PATH=path_list_append:/usr/sbin)
endfunction()

# label_slow(TEST...): the first tier of tests/run leaves these tests of sim and pipeline to the layer slow.
function(label_slow)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS slow)
endfunction()

# fake_processors(TARGET): $PROCESSORS sets the number of processors for which the program starts threads.
function(fake_processors target)
    tests_share(objects ${PROJECT_SOURCE_DIR}/tests/lib/processors.c)
    target_sources(${target} PRIVATE ${objects})
    target_link_options(${target} PRIVATE LINKER:--wrap=dc_count_processors)
endfunction()

# repeat_with_processors(LAYER NAME COUNT...): repeats a decant_test() as on nodes of these sizes.
function(repeat_with_processors layer name)
    fake_processors(test_${name})
    foreach(n IN LISTS ARGN)
        add_test(NAME ${layer}/${name}_${n}_threads COMMAND test_${name})
        set_tests_properties(${layer}/${name}_${n}_threads PROPERTIES LABELS ${layer} TIMEOUT 900
            SKIP_RETURN_CODE 77 ENVIRONMENT PROCESSORS=${n}
            ENVIRONMENT_MODIFICATION PATH=path_list_append:/usr/sbin)
        if(layer STREQUAL pipeline)
            label_slow(${layer}/${name}_${n}_threads)
        endif()
    endforeach()
endfunction()

# The layer debian13 repeats the tests with this label on the libraries of the released images.
add_custom_target(debian13)
function(label_directory_for_debian13)
    get_property(tests DIRECTORY PROPERTY TESTS)
    get_property(targets DIRECTORY PROPERTY BUILDSYSTEM_TARGETS)
    set_property(TEST ${tests} APPEND PROPERTY LABELS debian13)
    add_dependencies(debian13 ${targets})
endfunction()

add_library(stages_of_tests STATIC lib/fault_stage.c lib/memory_source.c)
target_include_directories(stages_of_tests PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(stages_of_tests PUBLIC decant_source)

add_subdirectory(unit)
add_subdirectory(sim)
add_subdirectory(fuzz)
add_subdirectory(pipeline)
add_subdirectory(cli)
add_subdirectory(csi)
add_subdirectory(harness)
add_subdirectory(machines)
add_subdirectory(package)
add_subdirectory(cluster/kube)
add_subdirectory(cluster/velero_kubevirt)

# Tests start these programs thousands of times. As shared libraries, gcc's two sanitizers each
# have 6 MB of variables, which the leak check reads at every exit; linked statically they share them.
if(DECANT_SANITIZE MATCHES address AND CMAKE_C_COMPILER_ID STREQUAL GNU)
    foreach(program IN ITEMS decant decant_any_size decant-confined roundtrip_agent)
        target_link_options(${program} PRIVATE -static-libasan -static-libubsan -rdynamic)
    endforeach()
endif()
