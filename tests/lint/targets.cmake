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

# decant_static_helper(TARGET FILE-NAME SOURCE) builds lib/decant/FILE-NAME, a program that runs without any
# library. It therefore omits the sanitizers' options.
function(decant_static_helper target file_name source)
    add_executable(${target} ${source})
    set_target_properties(${target} PROPERTIES OUTPUT_NAME ${file_name}
        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/decant
        COMPILE_OPTIONS "-O2;-Wall;-Wextra;$<$<BOOL:${DECANT_WERROR}>:-Werror>;${DECANT_HARDENING}"
        LINK_OPTIONS "-static-pie;LINKER:-z,relro,-z,now")
endfunction()

# decant_feature_table(FILE...) defines DC_WITH_PROTECTION, DC_WITH_CDI and DC_WITH_GATEWAY as 0 or 1 for
# these files. All other objects are the same in every build, so a compiler cache can reuse them.
function(decant_feature_table)
    set(definitions)
    set(missing)
    foreach(feature IN ITEMS PROTECTION CDI GATEWAY)
        list(APPEND definitions DC_WITH_${feature}=$<BOOL:${DECANT_WITH_${feature}}>)
        if(NOT DECANT_WITH_${feature})
            string(TOLOWER ${feature} name)
            list(APPEND missing ${name})
        endif()
    endforeach()
    list(JOIN missing ", " missing)
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_DEFINITIONS ${definitions} "DC_MISSING_FEATURES=\"${missing}\"")
endfunction()

# decant_feature(FEATURE TARGET [SOURCES ...] [LINK ...]) adds sources and libraries to a target if
# DECANT_WITH_FEATURE is on.
function(decant_feature feature target)
    cmake_parse_arguments(FEATURE "" "" "SOURCES;LINK" ${ARGN})
    if(DECANT_WITH_${feature})
        target_sources(${target} PRIVATE ${FEATURE_SOURCES})
        target_link_libraries(${target} PUBLIC ${FEATURE_LINK})
    endif()
endfunction()
