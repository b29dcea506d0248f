# SPDX-License-Identifier: Apache-2.0
# cmake [-D DECANT_SANITIZE=thread] -P tests/lib/list.cmake prints "LABEL NAME" for each label of each test. It
# reads the tests' CMake files without configuring a build, by replacing the commands for targets with empty ones.
cmake_minimum_required(VERSION 3.25...4.4)
cmake_path(SET PROJECT_SOURCE_DIR NORMALIZE ${CMAKE_CURRENT_LIST_DIR}/../..)
set(CMAKE_CURRENT_SOURCE_DIR ${PROJECT_SOURCE_DIR})
set(CMAKE_BINARY_DIR ${PROJECT_SOURCE_DIR}/build)
set(DECANT_TESTS ON)

foreach(command add_compile_options add_link_options
        add_custom_command add_custom_target add_dependencies add_executable add_library
        set_target_properties target_compile_definitions target_compile_options target_include_directories
        target_link_libraries target_link_options target_sources)
    cmake_language(EVAL CODE "function(${command})\nendfunction()")
endforeach()

function(find_package name)
    set(${name}_FOUND ON PARENT_SCOPE)
endfunction()

function(find_program name)
    set(${name} ${name} PARENT_SCOPE)
endfunction()

# The original of an overridden command is available with the prefix "_". In script mode, relative paths start at
# the working directory, so make them absolute.
function(file action)
    if(action STREQUAL GLOB)
        list(REMOVE_ITEM ARGN CONFIGURE_DEPENDS)
        list(POP_FRONT ARGN name)
        list(TRANSFORM ARGN PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ REGEX "^[^/]")
        _file(GLOB found ${ARGN})
    elseif(action STREQUAL STRINGS)
        list(GET ARGN 1 name)
        list(REMOVE_AT ARGN 1)
        list(INSERT ARGN 1 found)
        _file(STRINGS ${ARGN})
    endif()
    set(${name} ${found} PARENT_SCOPE)
endfunction()

macro(include name)
    set(included ${name})
    cmake_path(ABSOLUTE_PATH included BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    _include(${included})
endmacro()

function(add_subdirectory name)
    string(APPEND CMAKE_CURRENT_SOURCE_DIR /${name})
    include(CMakeLists.txt)
endfunction()

function(add_test option name)
    _set_property(GLOBAL APPEND PROPERTY tests ${name})
    _set_property(GLOBAL APPEND PROPERTY tests_in_${CMAKE_CURRENT_SOURCE_DIR} ${name})
endfunction()

function(set_tests_properties)
    list(FIND ARGN PROPERTIES end)
    list(FIND ARGN LABELS at)
    if(at EQUAL -1)
        return()
    endif()
    list(SUBLIST ARGN 0 ${end} names)
    math(EXPR at "${at} + 1")
    list(SUBLIST ARGN ${at} -1 words)
    set(labels)
    foreach(word IN LISTS words) # "unit;plain" has already been split into two words.
        if(NOT word MATCHES "^[a-z-]+$")
            break()
        endif()
        list(APPEND labels ${word})
    endforeach()
    foreach(name IN LISTS names)
        _set_property(GLOBAL PROPERTY labels_${name} ${labels})
    endforeach()
endfunction()

# Only the test property LABELS matters here, and it is always appended to.
function(set_property scope)
    list(FIND ARGN LABELS at)
    if(NOT "${scope}" STREQUAL "TEST" OR at EQUAL -1)
        return()
    endif()
    list(POP_BACK ARGN label)
    foreach(name IN LISTS ARGN)
        _set_property(GLOBAL APPEND PROPERTY labels_${name} ${label})
    endforeach()
endfunction()

function(get_property name)
    set(value)
    if("TESTS" IN_LIST ARGN)
        _get_property(value GLOBAL PROPERTY tests_in_${CMAKE_CURRENT_SOURCE_DIR})
    endif()
    set(${name} ${value} PARENT_SCOPE)
endfunction()

add_subdirectory(tests)
include(tests/lint/check.cmake)
_get_property(tests GLOBAL PROPERTY tests)
set(text)
foreach(name IN LISTS tests)
    _get_property(labels GLOBAL PROPERTY labels_${name})
    foreach(label IN LISTS labels)
        string(APPEND text "${label} ${name}\n")
    endforeach()
endforeach()
execute_process(COMMAND ${CMAKE_COMMAND} -E echo_append "${text}")
