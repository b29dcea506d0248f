# SPDX-License-Identifier: Apache-2.0
# The toolchain file for a sysroot of sysroot.sh, which sets DECANT_SYSROOT and DECANT_TRIPLET.
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES DECANT_SYSROOT DECANT_TRIPLET)
set(CMAKE_SYSTEM_NAME Linux)
string(REGEX MATCH "^[^-]+" CMAKE_SYSTEM_PROCESSOR ${DECANT_TRIPLET})
set(CMAKE_C_COMPILER ${DECANT_TRIPLET}-gcc)
set(CMAKE_SYSROOT ${DECANT_SYSROOT})
set(CMAKE_LIBRARY_ARCHITECTURE ${DECANT_TRIPLET})
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)

set(sysroot_libraries ${DECANT_SYSROOT}/usr/lib/${DECANT_TRIPLET})
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${DECANT_SYSROOT})
set(ENV{PKG_CONFIG_LIBDIR} ${sysroot_libraries}/pkgconfig:${DECANT_SYSROOT}/usr/share/pkgconfig)

# Debian's gcc searches its own library directories before the sysroot.
foreach(kind EXE SHARED MODULE)
    set(CMAKE_${kind}_LINKER_FLAGS_INIT "-B${sysroot_libraries} -B${DECANT_SYSROOT}/usr/lib/gcc/${DECANT_TRIPLET}/12")
endforeach()

# The build runs the programs to generate their manual pages.
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-${CMAKE_SYSTEM_PROCESSOR}-static -L ${DECANT_SYSROOT})
