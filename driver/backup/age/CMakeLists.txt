# SPDX-License-Identifier: Apache-2.0
decant_library(age CONVERSION
    SOURCES age.c header.c keys.c primitives.c
    LINK decant_base PkgConfig::OPENSSL)
