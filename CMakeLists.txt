# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)

# The version is what the public header says: whoever includes it needs it without a build.
file(STRINGS include/decant/decant.h version REGEX "^#define DC_VERSION_(MAJOR|MINOR|PATCH) ")
string(REGEX REPLACE "[^0-9;]" "" version "${version}")
list(JOIN version . version)
project(decant VERSION ${version} LANGUAGES C DESCRIPTION "Fills Kubernetes volumes")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS include/decant/decant.h)

include(GNUInstallDirs)
include(tests/lint/targets.cmake)

set(CMAKE_C_STANDARD 17)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_C_VISIBILITY_PRESET hidden) # but for DC_API of decant/api.h
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME decant) # the package, where nothing else is said
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# Asserts guard volumes: they stay on in every build.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g")
if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

# The tests set it. Another compiler has other warnings, which must not stop a user's build.
option(DECANT_WERROR "Warnings are errors" OFF)
option(DECANT_TESTS "Build the tests" ON)
option(DECANT_FUZZ "Build the targets of tests/fuzz for libFuzzer (clang)" OFF)
set(DECANT_SANITIZE "" CACHE STRING "address,undefined or thread; empty: none")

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
    # Else undefined behaviour is only printed, and its test passes.
    add_compile_options(-fsanitize=${DECANT_SANITIZE} -fno-sanitize-recover=undefined)
    add_link_options(-fsanitize=${DECANT_SANITIZE})
    # Hundreds of files are compiled for it: reports need lines, no variables, and a function that checks an address
    # is called faster than its code is compiled for each access.
    add_compile_options($<$<CONFIG:Debug>:-g1>)
    if(DECANT_SANITIZE MATCHES address AND CMAKE_C_COMPILER_ID STREQUAL GNU)
        set(DECANT_CHECKS_INLINE --param=asan-instrumentation-with-call-threshold=7000)
        add_compile_options(--param=asan-instrumentation-with-call-threshold=0)
    endif()
    # The sanitizers' tables are megabytes of pointers, which each start would have to relocate.
    if(DECANT_SANITIZE MATCHES address)
        string(APPEND CMAKE_EXE_LINKER_FLAGS " -no-pie")
    endif()
    # Of hundreds of test programs each takes a second of processor time to link, or a tenth of it.
    find_program(MOLD mold)
    if(MOLD)
        add_link_options(-fuse-ld=mold)
    endif()
else()
    # glibc's fortify wants an optimising build and no sanitizer.
    add_compile_options($<$<NOT:$<CONFIG:Debug>>:-U_FORTIFY_SOURCE> $<$<NOT:$<CONFIG:Debug>>:-D_FORTIFY_SOURCE=2>)
endif()

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(PROTOBUF_C REQUIRED IMPORTED_TARGET "libprotobuf-c >= 1.4")
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET "libcurl >= 7.88")
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET "libcrypto >= 3.0")
pkg_check_modules(OPENSSL_SSL REQUIRED IMPORTED_TARGET "libssl >= 3.0")
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET "jansson >= 2.14")
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET "yaml-0.1 >= 0.2")
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET "expat >= 2.4")
pkg_check_modules(URING REQUIRED IMPORTED_TARGET "liburing >= 2.3")
pkg_check_modules(XXHASH REQUIRED "libxxhash >= 0.8")
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET "zlib >= 1.2.11")
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET "libzstd >= 1.4")
# 5.4 unpacks in parallel; take a release that has the fix of CVE-2025-31115.
pkg_check_modules(LZMA REQUIRED IMPORTED_TARGET "liblzma >= 5.4")
find_package(BZip2 REQUIRED)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET "libarchive >= 3.6")
pkg_check_modules(LIBNBD REQUIRED IMPORTED_TARGET "libnbd >= 1.14")
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET "libmicrohttpd >= 0.9.73")
# pkg-config knows 60 libraries for it, of which C needs none, and thinks about them for half a minute.
find_library(GRPC_LIBRARY grpc REQUIRED)
find_library(GPR_LIBRARY gpr REQUIRED)
find_path(GRPC_INCLUDE grpc/grpc.h REQUIRED)
add_library(GRPC::GRPC INTERFACE IMPORTED)
set_target_properties(GRPC::GRPC PROPERTIES INTERFACE_LINK_LIBRARIES "${GRPC_LIBRARY};${GPR_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES ${GRPC_INCLUDE})
# Debian's has no pkg-config file.
find_library(CIVETWEB_LIBRARY civetweb REQUIRED)
find_path(CIVETWEB_INCLUDE civetweb.h REQUIRED)
add_library(CIVETWEB::CIVETWEB UNKNOWN IMPORTED)
set_target_properties(CIVETWEB::CIVETWEB PROPERTIES IMPORTED_LOCATION ${CIVETWEB_LIBRARY}
    INTERFACE_INCLUDE_DIRECTORIES ${CIVETWEB_INCLUDE})
pkg_check_modules(ISAL IMPORTED_TARGET "libisal >= 2.30")

# The rooms, lowest first. A room links only what stands above its line here;
# tests/lint/layers.txt holds the same ladder for the includes.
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
add_subdirectory(driver/engine/files)
add_subdirectory(driver/engine/fill)
add_subdirectory(driver/export)
add_subdirectory(driver/sandbox)
add_subdirectory(driver/export/push)
add_subdirectory(driver/backup/catalogue)
add_subdirectory(driver/copy)
add_subdirectory(proto)
add_subdirectory(driver/rpc)
add_subdirectory(driver/attach)
add_subdirectory(driver/csi)
add_subdirectory(driver/node)
add_subdirectory(driver/embed)
add_subdirectory(driver/gateway)
add_subdirectory(populator/claims/plan)
add_subdirectory(populator/kube)
add_subdirectory(populator/protection/recovery)
add_subdirectory(populator/frontend)
add_subdirectory(populator/runtime)
add_subdirectory(populator/shared)
add_subdirectory(populator/claims/observe)
add_subdirectory(populator/claims)
add_subdirectory(populator/cache)
add_subdirectory(populator/cdi/datasources)
add_subdirectory(populator/cdi/profiles)
add_subdirectory(populator/cdi/spec)
add_subdirectory(populator/cdi/datavolumes)
add_subdirectory(populator/cdi/importcrons)
add_subdirectory(populator/cdi/uploadtargets)
add_subdirectory(populator/protection/workloads)
add_subdirectory(populator/protection/snapshots)
add_subdirectory(populator/protection/exports)
add_subdirectory(populator/protection/restores)
add_subdirectory(populator/protection/vmexports)
add_subdirectory(populator/controller)
add_subdirectory(populator/cli)
add_subdirectory(populator/protection/velero)

if(DECANT_SANITIZE)
    # Not optimised, what looks at each byte of a disk takes its tests half as long again.
    foreach(room base decode filter format sink source)
        target_compile_options(decant_${room} PRIVATE $<$<CONFIG:Debug>:-O1> ${DECANT_CHECKS_INLINE})
    endforeach()
endif()

add_subdirectory(deploy)

if(DECANT_TESTS)
    pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
    enable_testing()
    add_subdirectory(tests)
endif()

# Last: the gates need to know the tests.
include(tests/lint/check.cmake)
