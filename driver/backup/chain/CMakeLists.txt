# SPDX-License-Identifier: Apache-2.0
decant_room(chain CONVERSION
    SOURCES block_set.c index.c manifests_head.c names.c
    LINK decant_base decant_age)
