# SPDX-License-Identifier: Apache-2.0
decant_library(backup_manifests CONVERSION
    SOURCES contents.c volumes.c
    LINK decant_base decant_kube decant_chain decant_bucket)
