# SPDX-License-Identifier: Apache-2.0
decant_room(web CONVERSION
    SOURCES metrics.c process.c text.c web.c
    LINK decant_base PkgConfig::MICROHTTPD Threads::Threads)
