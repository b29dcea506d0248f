# SPDX-License-Identifier: Apache-2.0
# Debian packages: cpack -G DEB -B OUTDIR --config build/CPackConfig.cmake
#   decant                the programs, with manual pages, completion for bash, units for systemd
#   libdecantMAJOR.MINOR  the engine and the agent as a library; several versions can be installed together
#   libdecant-dev         what is needed to compile with it
set(servers node csi controller)
if(DECANT_WITH_GATEWAY)
    list(APPEND servers gateway)
endif()
foreach(name IN LISTS servers)
    set(page ${CMAKE_BINARY_DIR}/man/decant-${name}.8)
    add_custom_command(OUTPUT ${page}
        COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/man
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/manual ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:decant-${name}> > ${page}
        DEPENDS decant-${name} manual VERBATIM)
    list(APPEND pages ${page})
endforeach()
add_custom_target(manuals ALL DEPENDS ${pages})
install(FILES ${pages} DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)

install(FILES decant-node.service decant-csi@.service DESTINATION lib/systemd/system)

# kubectl runs this link for "kubectl decant ...".
file(CREATE_LINK decant ${CMAKE_CURRENT_BINARY_DIR}/kubectl-decant SYMBOLIC)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/kubectl-decant DESTINATION ${CMAKE_INSTALL_BINDIR})

if(NOT DECANT_IS_FULL)
    return()
endif()

# The project has no email address, so whoever publishes packages specifies their own.
set(DECANT_MAINTAINER "" CACHE STRING "Maintainer of the Debian packages: NAME <ADDRESS>")
set(maintainer "${DECANT_MAINTAINER}")
if(NOT maintainer)
    set(maintainer "The authors of Decant <>")
endif()

# Debian policy requires these files in each package.
string(TIMESTAMP year %Y UTC)
string(TIMESTAMP date "%a, %d %b %Y %H:%M:%S +0000" UTC)
set(components decant libdecant libdecant-dev)
set(library_package libdecant${DECANT_SOVERSION})
set(packages decant ${library_package} libdecant-dev)
foreach(component package IN ZIP_LISTS components packages)
    set(folder ${CMAKE_CURRENT_BINARY_DIR}/${package})
    configure_file(copyright.in ${folder}/copyright @ONLY)
    configure_file(changelog.in ${folder}/changelog @ONLY)
    execute_process(COMMAND gzip -9nf ${folder}/changelog COMMAND_ERROR_IS_FATAL ANY)
    install(FILES ${folder}/copyright ${folder}/changelog.gz
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}
        COMPONENT ${component} EXCLUDE_FROM_ALL)
endforeach()

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME decant)
set(CPACK_PACKAGE_VENDOR Decant)
set(CPACK_PACKAGE_CONTACT "${maintainer}")
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
if(DECANT_SYSROOT)
    set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE ${DECANT_ARCH})
    set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${DECANT_SYSROOT}/usr/lib/${DECANT_TRIPLET})
    # dpkg-shlibdeps takes the architecture and the database of packages from its environment.
    set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_BINARY_DIR}/environment.cmake)
    file(WRITE ${CPACK_PROJECT_CONFIG_FILE} "set(ENV{DEB_HOST_ARCH} ${DECANT_ARCH})\n"
        "set(ENV{DPKG_ADMINDIR} [[${DECANT_SYSROOT}/var/lib/dpkg]])\n")
endif()
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS ON)
set(CPACK_DEBIAN_PACKAGE_GENERATE_SHLIBS_POLICY ">=") # Dependent packages accept later patch versions.
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_STRIP_FILES ON)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/compress.cmake ${CMAKE_CURRENT_SOURCE_DIR}/registry.cmake)
set(CPACK_SET_DESTDIR ON) # The pkg-config and CMake files must contain the real prefix.
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_ALL ${components})
set(CPACK_COMPONENTS_GROUPING ONE_PER_GROUP)
set(CPACK_COMPONENTS_IGNORE_GROUPS ON)

set(CPACK_DEBIAN_DECANT_PACKAGE_NAME decant)
set(CPACK_DEBIAN_DECANT_DESCRIPTION "Fills Kubernetes volumes, and disks without Kubernetes
 The decant tool copies disk images to devices and files in one checked pass.
 decant-controller and decant-node fill volumes of Kubernetes claims from
 images; decant-csi is a small CSI driver.")
set(CPACK_DEBIAN_DECANT_PACKAGE_RECOMMENDS "ca-certificates, e2fsprogs, tzdata, xfsprogs")
set(CPACK_DEBIAN_LIBDECANT_PACKAGE_NAME ${library_package})
set(CPACK_DEBIAN_LIBDECANT_PACKAGE_SECTION libs)
set(CPACK_DEBIAN_LIBDECANT_DESCRIPTION "Fills volumes: Decant's engine and agent as a library
 For node plugins of CSI drivers that bring the agent with them.")
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/triggers "activate-noawait ldconfig\n")
set(CPACK_DEBIAN_LIBDECANT_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_BINARY_DIR}/triggers)
set(CPACK_DEBIAN_LIBDECANT-DEV_PACKAGE_NAME libdecant-dev)
set(CPACK_DEBIAN_LIBDECANT-DEV_PACKAGE_SECTION libdevel)
# libdecant.a links these, and pkg-config fails without their .pc files even for the shared library.
string(JOIN ", " CPACK_DEBIAN_LIBDECANT-DEV_PACKAGE_DEPENDS "${library_package} (= ${PROJECT_VERSION})"
    libarchive-dev libbz2-dev libcurl4-openssl-dev libexpat1-dev libgrpc-dev libisal-dev libjansson-dev
    liblzma-dev libmicrohttpd-dev libnbd-dev libprotobuf-c-dev libssl-dev liburing-dev libzstd-dev zlib1g-dev)
set(CPACK_DEBIAN_LIBDECANT-DEV_DESCRIPTION "Fills volumes: what is needed to compile with libdecant
 Headers, the static library, and files for pkg-config and CMake.")
include(CPack)
