# SPDX-License-Identifier: Apache-2.0
decant_library(location CONVERSION
    SOURCES checksum_url.c nbd_url.c source_kinds.c spec_fields.c struct_fields.c
    LINK decant_net decant_registry)
