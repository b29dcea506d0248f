# SPDX-License-Identifier: Apache-2.0
decant_library(chain CONVERSION
    SOURCES block_set.c index.c lineage.c losses.c manifests_header.c names.c table.c
        table_lookup.c table_reader.c table_writer.c
    LINK decant_base decant_age PkgConfig::ZSTD)
