# SPDX-License-Identifier: Apache-2.0
decant_library(chain CONVERSION
    SOURCES block_set.c index.c lineage.c losses.c manifests_header.c names.c
    LINK decant_base decant_age)
