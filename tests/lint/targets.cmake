# SPDX-License-Identifier: Apache-2.0
# Functions that define the libraries and programs. The `layers` lint check reads their arguments.

# decant_library(NAME SOURCES ... LINK ... [CONVERSION]) builds one directory as the static library
# decant_NAME. Its parent directory is on the include path, so its headers are "DIRECTORY/x.h".
# CONVERSION enables -Wconversion, for code that parses untrusted input or computes offsets.
function(decant_library name)
    cmake_parse_arguments(LIBRARY "CONVERSION" "" "SOURCES;LINK" ${ARGN})
    set(target decant_${name})
    add_library(${target} STATIC ${LIBRARY_SOURCES})
    cmake_path(GET CMAKE_CURRENT_SOURCE_DIR PARENT_PATH parent)
    target_include_directories(${target} PUBLIC ${PROJECT_SOURCE_DIR}/include ${parent})
    target_link_libraries(${target} PUBLIC ${LIBRARY_LINK})
    if(LIBRARY_CONVERSION)
        target_compile_options(${target} PRIVATE -Wconversion)
    endif()
endfunction()

# decant_program(NAME LIBRARY SOURCES ... [DESTINATION bin]) builds a program that links
# decant_LIBRARY. It is installed in sbin by default.
function(decant_program name library)
    cmake_parse_arguments(PROGRAM "" "DESTINATION" "SOURCES" ${ARGN})
    if(NOT PROGRAM_DESTINATION)
        set(PROGRAM_DESTINATION ${CMAKE_INSTALL_SBINDIR})
    endif()
    add_executable(${name} ${PROGRAM_SOURCES})
    target_link_libraries(${name} PRIVATE decant_${library} wipe_on_free)
    install(TARGETS ${name} RUNTIME DESTINATION ${PROGRAM_DESTINATION})
endfunction()
