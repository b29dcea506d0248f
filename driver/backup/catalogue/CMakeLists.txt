# SPDX-License-Identifier: Apache-2.0
decant_library(catalogue CONVERSION
    SOURCES adoption.c catalogue.c choose_backup.c drill_file.c groups.c lineage.c listing.c manifests.c prefetch.c
        prune.c read_backup.c read_cache.c read_many.c retention_decision.c source_id.c
    LINK decant_push PkgConfig::ZSTD)
