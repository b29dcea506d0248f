# SPDX-License-Identifier: Apache-2.0
decant_library(xml CONVERSION
    SOURCES xml.c
    LINK decant_base PkgConfig::EXPAT)
