# SPDX-License-Identifier: Apache-2.0
decant_library(catalogue CONVERSION
    SOURCES adoption.c ancestry.c catalogue.c choose_backup.c manifests.c prune.c read_backup.c
        push_source.c read_cache.c restore_test_result.c retention_decision.c
    LINK decant_push PkgConfig::ZSTD)
