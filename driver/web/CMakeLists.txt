# SPDX-License-Identifier: Apache-2.0
decant_library(web CONVERSION
    SOURCES certificate_files.c http_server.c metrics.c process_metrics.c prometheus_text.c
    LINK decant_base PkgConfig::MICROHTTPD Threads::Threads)
