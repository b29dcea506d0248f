# SPDX-License-Identifier: Apache-2.0
decant_room(location CONVERSION
    SOURCES fields.c kinds.c nbd_url.c specs.c
    LINK decant_net decant_registry)
