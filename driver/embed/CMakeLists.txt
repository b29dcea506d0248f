# SPDX-License-Identifier: Apache-2.0
# libdecant combines the node agent and its dependencies into one library for vendors' CSI node plugins. The targets
# are named libdecant and libdecant-static, because the target decant is the program.
decant_library(embed
    SOURCES embed.c version.c
    LINK decant_node)

# The installed headers. The others in include/decant are internal.
set(public_headers agent.h api.h decant.h err.h fill.h logging.h loop.h progress.h source.h)
list(TRANSFORM public_headers PREPEND ${PROJECT_SOURCE_DIR}/include/decant/)

# collect(TARGET) adds the target and the project's libraries that it links to `components`. It adds external
# dependencies to `requires` if they have a pkg-config name, and otherwise to `libraries`.
set(components)
set(requires)
set(libraries)
function(collect target)
    list(APPEND components ${target})
    get_target_property(links ${target} LINK_LIBRARIES)
    foreach(link IN LISTS links)
        if(link IN_LIST components OR NOT links)
            continue()
        elseif(link MATCHES "^decant_")
            collect(${link})
        elseif(link MATCHES "^PkgConfig::(.*)")
            string(STRIP "${${CMAKE_MATCH_1}_MODULE_NAME}" name) # The value has the form "NAME >= VERSION".
            list(APPEND requires ${name})
        elseif(link STREQUAL GRPC::GRPC)
            list(APPEND requires grpc)
        elseif(link STREQUAL BZip2::BZip2)
            list(APPEND libraries -lbz2)
        elseif(link STREQUAL Threads::Threads)
            list(APPEND libraries -pthread)
        else()
            message(FATAL_ERROR "libdecant.pc.in: no name for ${link}, which ${target} links")
        endif()
    endforeach()
    foreach(list components requires libraries)
        list(REMOVE_DUPLICATES ${list})
        set(${list} ${${list}} PARENT_SCOPE)
    endforeach()
endfunction()
collect(decant_embed)
set(objects ${components})
list(TRANSFORM objects REPLACE "(.+)" "$<TARGET_OBJECTS:\\1>")

# --- The shared library ---

set(map ${CMAKE_CURRENT_SOURCE_DIR}/libdecant.map)
add_library(libdecant SHARED ${objects})
set_target_properties(libdecant PROPERTIES
    OUTPUT_NAME decant EXPORT_NAME decant LINKER_LANGUAGE C LINK_DEPENDS ${map}
    VERSION ${PROJECT_VERSION} SOVERSION ${DECANT_SOVERSION})
target_sources(libdecant PUBLIC FILE_SET public TYPE HEADERS
    BASE_DIRS ${PROJECT_SOURCE_DIR}/include FILES ${public_headers})
# Link the components too, to inherit their dependencies. With -Bsymbolic-functions, the library calls its own
# functions even if the program defines functions with the same names.
target_link_libraries(libdecant PRIVATE ${components})
target_link_options(libdecant PRIVATE LINKER:--version-script=${map},-Bsymbolic-functions,--as-needed)
if(NOT DECANT_SANITIZE AND NOT DECANT_FUZZ)
    target_link_options(libdecant PRIVATE LINKER:-z,defs)
endif()

# --- The static library: one object file whose internal symbols are local ---

# Otherwise, a vendor's generated CSI messages would conflict with ours.
set(merged ${CMAKE_CURRENT_BINARY_DIR}/libdecant.o)
set(archive ${CMAKE_CURRENT_BINARY_DIR}/libdecant.a)
add_custom_command(OUTPUT ${archive}
    COMMAND ${CMAKE_LINKER} -r -o ${merged} ${objects}
    COMMAND ${CMAKE_OBJCOPY} --localize-hidden ${merged}
    COMMAND ${CMAKE_COMMAND} -E rm -f ${archive}
    COMMAND ${CMAKE_AR} rcs ${archive} ${merged}
    DEPENDS ${components} ${objects} COMMAND_EXPAND_LISTS VERBATIM)
add_custom_target(libdecant-static ALL DEPENDS ${archive})

# --- Installation ---

include(CMakePackageConfigHelpers)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/decant)
install(TARGETS libdecant EXPORT decantTargets
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT libdecant
        NAMELINK_COMPONENT libdecant-dev
    FILE_SET public DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT libdecant-dev)
install(FILES ${archive} DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT libdecant-dev)
install(EXPORT decantTargets NAMESPACE decant:: DESTINATION ${package} COMPONENT libdecant-dev)
configure_package_config_file(decantConfig.cmake.in decantConfig.cmake
    INSTALL_DESTINATION ${package} NO_SET_AND_CHECK_MACRO)
write_basic_package_version_file(decantConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/decantConfig.cmake
    ${CMAKE_CURRENT_BINARY_DIR}/decantConfigVersion.cmake DESTINATION ${package}
    COMPONENT libdecant-dev)

# Generate libdecant.pc during installation, when the prefix is known.
list(JOIN requires ", " requires)
list(JOIN libraries " " libraries)
foreach(directory INCLUDEDIR LIBDIR)
    string(TOLOWER ${directory} name)
    set(${name} ${CMAKE_INSTALL_${directory}})
    if(NOT IS_ABSOLUTE "${${name}}")
        set(${name} "\${prefix}/${${name}}")
    endif()
endforeach()
install(CODE "
    set(PROJECT_VERSION [[${PROJECT_VERSION}]])
    set(includedir [[${includedir}]])
    set(libdir [[${libdir}]])
    set(requires [[${requires}]])
    set(libraries [[${libraries}]])
    set(CMAKE_INSTALL_LIBDIR [[${CMAKE_INSTALL_LIBDIR}]])
    cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_LIBDIR BASE_DIRECTORY \"\${CMAKE_INSTALL_PREFIX}\"
        OUTPUT_VARIABLE pc)
    string(APPEND pc /pkgconfig/libdecant.pc)
    configure_file([[${CMAKE_CURRENT_SOURCE_DIR}/libdecant.pc.in]] \"\$ENV{DESTDIR}\${pc}\" @ONLY)
    list(APPEND CMAKE_INSTALL_MANIFEST_FILES \"\${pc}\")
    message(STATUS \"Installing: \$ENV{DESTDIR}\${pc}\")" COMPONENT libdecant-dev)
