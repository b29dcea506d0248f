# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25...4.4)

# The public header defines the version, so that it can be included without a build.
file(STRINGS include/decant/decant.h version REGEX "^#define DC_VERSION_(MAJOR|MINOR|PATCH) ")
string(REGEX REPLACE "[^0-9;]" "" version "${version}")
list(JOIN version . version)
project(decant VERSION ${version} LANGUAGES C DESCRIPTION "Fills Kubernetes volumes")
# Each minor version of libdecant has its own soname and Debian package.
set(DECANT_SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS include/decant/decant.h)

include(CMakeDependentOption)
include(GNUInstallDirs)
include(tests/lint/targets.cmake)

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_C_VISIBILITY_PRESET hidden) # DC_API in decant/api.h exports a symbol.
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME decant) # The default Debian package.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# Omit -DNDEBUG, because assertions protect data.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g")
if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

# Off by default, so that a newer compiler's warnings do not stop a user's build. The tests enable it.
option(DECANT_WERROR "Warnings are errors" OFF)
option(DECANT_FUZZ "Build the targets of tests/fuzz for libFuzzer (clang)" OFF)
set(DECANT_SANITIZE "" CACHE STRING "Sanitizers: address,undefined or thread")

option(DECANT_PROGRAMS "Build the programs; OFF builds only libdecant" ON)
option(DECANT_WITH_PROTECTION "Snapshots, restores, exports, backups and the Velero plugin" ON)
option(DECANT_WITH_CDI "CDI's API, such as DataVolumes and DataImportCrons" ON)
option(DECANT_WITH_GATEWAY "decant-gateway, which uploads and downloads go through" ON)
if(DECANT_PROGRAMS AND DECANT_WITH_PROTECTION AND NOT DECANT_WITH_CDI)
    message(FATAL_ERROR "DECANT_WITH_CDI=OFF requires DECANT_WITH_PROTECTION=OFF, because restores use DataVolumes")
endif()
# The tests, the lint checks and the Debian packages need all features.
if(DECANT_PROGRAMS AND DECANT_WITH_PROTECTION AND DECANT_WITH_GATEWAY)
    set(DECANT_IS_FULL ON)
endif()
cmake_dependent_option(DECANT_TESTS "Build the tests" ON DECANT_IS_FULL OFF)

# The programs parse untrusted data as root. deploy/package/check-hardening checks the released files.
set(DECANT_HARDENING -fstack-protector-strong -fstack-clash-protection
    $<$<NOT:$<CONFIG:Debug>>:-U_FORTIFY_SOURCE> $<$<NOT:$<CONFIG:Debug>>:-D_FORTIFY_SOURCE=3>)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    list(APPEND DECANT_HARDENING -fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
    list(APPEND DECANT_HARDENING -mbranch-protection=standard)
endif()

add_compile_options(
    -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wformat=2 -Wvla
    -Wimplicit-fallthrough -Wswitch-enum -fno-omit-frame-pointer
    $<$<BOOL:${DECANT_WERROR}>:-Werror>)
add_link_options(LINKER:-z,relro,-z,now)
add_compile_definitions(_GNU_SOURCE BUILDING_DECANT DECANT_VERSION="${PROJECT_VERSION}")
if(DECANT_FUZZ)
    add_compile_options(-fsanitize=fuzzer-no-link)
endif()
if(DECANT_SANITIZE)
    # Without -fno-sanitize-recover, undefined behaviour is only printed, and its test passes.
    add_compile_options(-fsanitize=${DECANT_SANITIZE} -fno-sanitize-recover=undefined)
    add_link_options(-fsanitize=${DECANT_SANITIZE})
    # To compile faster, emit only line tables, and call the address checks instead of inlining them.
    add_compile_options($<$<CONFIG:Debug>:-g1>)
    if(DECANT_SANITIZE MATCHES address AND CMAKE_C_COMPILER_ID STREQUAL GNU)
        set(DECANT_CHECKS_INLINE --param=asan-instrumentation-with-call-threshold=7000)
        add_compile_options(--param=asan-instrumentation-with-call-threshold=0)
    endif()
    # Without PIE, a program starts without relocating the sanitizers' megabytes of pointers.
    if(DECANT_SANITIZE MATCHES address)
        string(APPEND CMAKE_EXE_LINKER_FLAGS " -no-pie")
    endif()
    # mold links each of the hundreds of test programs in 0.1 seconds instead of 1.
    find_program(MOLD mold)
    if(MOLD)
        add_link_options(-fuse-ld=mold)
    endif()
else()
    add_compile_options(${DECANT_HARDENING})
endif()

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(PROTOBUF_C REQUIRED IMPORTED_TARGET "libprotobuf-c >= 1.4")
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET "libcurl >= 7.88")
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET "libcrypto >= 3.0")
pkg_check_modules(OPENSSL_SSL REQUIRED IMPORTED_TARGET "libssl >= 3.0")
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET "jansson >= 2.14")
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET "expat >= 2.4")
pkg_check_modules(URING REQUIRED IMPORTED_TARGET "liburing >= 2.3")
pkg_check_modules(XXHASH REQUIRED "libxxhash >= 0.8")
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET "zlib >= 1.2.11")
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET "libzstd >= 1.4")
# 5.4 adds parallel decompression. Use a release that fixes CVE-2025-31115.
pkg_check_modules(LZMA REQUIRED IMPORTED_TARGET "liblzma >= 5.4")
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET "libisal >= 2.30")
find_package(BZip2 REQUIRED)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET "libarchive >= 3.6")
pkg_check_modules(LIBNBD REQUIRED IMPORTED_TARGET "libnbd >= 1.14")
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET "libmicrohttpd >= 0.9.73")
# Avoid pkg-config for gRPC: it takes half a minute to resolve 60 libraries that C programs do not need.
find_library(GRPC_LIBRARY grpc REQUIRED)
find_library(GPR_LIBRARY gpr REQUIRED)
find_path(GRPC_INCLUDE grpc/grpc.h REQUIRED)
add_library(GRPC::GRPC INTERFACE IMPORTED)
set_target_properties(GRPC::GRPC PROPERTIES INTERFACE_LINK_LIBRARIES "${GRPC_LIBRARY};${GPR_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES ${GRPC_INCLUDE})

# One library for each directory. tests/lint/layers.txt lists which libraries each may use.
# tests/run and tests/debian13 read these lines.
add_subdirectory(driver/base)
add_subdirectory(driver/web)
add_subdirectory(driver/remote/net)
add_subdirectory(driver/remote/registry)
add_subdirectory(driver/remote/xml)
add_subdirectory(driver/remote/bucket)
add_subdirectory(driver/location)
add_subdirectory(driver/remote/store)
add_subdirectory(driver/backup/age)
add_subdirectory(driver/backup/chain)
add_subdirectory(driver/engine/decode)
add_subdirectory(driver/engine/format)
add_subdirectory(driver/engine/filter)
add_subdirectory(driver/engine/source)
add_subdirectory(driver/engine/wrapper)
add_subdirectory(driver/engine/sink)
add_subdirectory(driver/engine/archive)
add_subdirectory(driver/engine/compare)
add_subdirectory(driver/engine/files)
add_subdirectory(driver/engine/fill)
add_subdirectory(driver/export)
add_subdirectory(driver/sandbox)
if(DECANT_WITH_PROTECTION)
    add_subdirectory(driver/backup/push)
    add_subdirectory(driver/backup/catalogue)
endif()
add_subdirectory(proto)
add_subdirectory(driver/rpc)
add_subdirectory(driver/attach)
add_subdirectory(driver/node)
add_subdirectory(driver/embed)

if(DECANT_PROGRAMS)
    pkg_check_modules(YAML REQUIRED IMPORTED_TARGET "yaml-0.1 >= 0.2")
    add_subdirectory(driver/copy)
    add_subdirectory(driver/csi)
    add_subdirectory(populator/claims/plan)
    add_subdirectory(populator/kube)
    add_subdirectory(populator/protection/backup_manifests)
    add_subdirectory(populator/runtime)
    add_subdirectory(populator/protection/schedules)
    add_subdirectory(populator/shared)
    add_subdirectory(populator/claims/observe)
    add_subdirectory(populator/claims)
    add_subdirectory(populator/cache)
    add_subdirectory(populator/controller)
    add_subdirectory(populator/cli)
endif()

if(DECANT_PROGRAMS AND DECANT_WITH_CDI)
    add_subdirectory(populator/cdi/datasources)
    add_subdirectory(populator/cdi/profiles)
    add_subdirectory(populator/cdi/spec)
    add_subdirectory(populator/cdi/datavolumes)
    add_subdirectory(populator/cdi/importcrons)
    add_subdirectory(populator/cdi/uploadtargets)
endif()

if(DECANT_PROGRAMS AND DECANT_WITH_PROTECTION)
    add_subdirectory(populator/protection/workloads)
    add_subdirectory(populator/protection/snapshots)
    add_subdirectory(populator/protection/exports)
    add_subdirectory(populator/protection/restores)
    add_subdirectory(populator/protection/vmexports)
    add_subdirectory(populator/protection/velero)
endif()

if(DECANT_PROGRAMS AND DECANT_WITH_GATEWAY)
    # Debian's CivetWeb has no pkg-config file.
    find_library(CIVETWEB_LIBRARY civetweb REQUIRED)
    find_path(CIVETWEB_INCLUDE civetweb.h REQUIRED)
    add_library(CIVETWEB::CIVETWEB UNKNOWN IMPORTED)
    set_target_properties(CIVETWEB::CIVETWEB PROPERTIES IMPORTED_LOCATION ${CIVETWEB_LIBRARY}
        INTERFACE_INCLUDE_DIRECTORIES ${CIVETWEB_INCLUDE})
    add_subdirectory(driver/gateway)
    add_subdirectory(populator/frontend)
endif()

if(DECANT_SANITIZE)
    # These libraries process every byte of a disk. Without -O1, their tests take 50% longer.
    foreach(library base decode filter format sink source)
        target_compile_options(decant_${library} PRIVATE $<$<CONFIG:Debug>:-O1> ${DECANT_CHECKS_INLINE})
    endforeach()
endif()

# Some hardening options leave no trace in a stripped or static file, so one object in each released file records
# them. Unlike Clang, GCC records no paths.
foreach(target decant decant-confined decant-controller decant-csi decant-gateway decant-node decant-velero
        decant-witness decant_embed gateway_crypto gateway_ssl hand_over_root plugin_launcher)
    if(TARGET ${target})
        target_compile_options(${target} PRIVATE $<$<C_COMPILER_ID:GNU>:-frecord-gcc-switches>)
    endif()
endforeach()

if(DECANT_PROGRAMS)
    add_subdirectory(deploy)
endif()

if(DECANT_TESTS)
    pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
    enable_testing()
    add_subdirectory(tests)
endif()

# This comes last, because the target `check` depends on the tests.
if(DECANT_IS_FULL)
    include(tests/lint/check.cmake)
endif()
