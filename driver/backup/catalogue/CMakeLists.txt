# SPDX-License-Identifier: Apache-2.0
decant_room(catalogue CONVERSION
    SOURCES adoption.c catalogue.c choice.c descent.c manifests.c outdated.c prune.c read.c summary.c
        verdict.c
    LINK decant_push PkgConfig::ZSTD)
