# SPDX-License-Identifier: Apache-2.0
decant_library(uploadtargets CONVERSION
    SOURCES annotated_source.c ca_bundles.c controller.c volume_sources.c
    LINK decant_base decant_net decant_kube decant_runtime decant_spec)
