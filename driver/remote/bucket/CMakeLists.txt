# SPDX-License-Identifier: Apache-2.0
decant_room(bucket CONVERSION
    SOURCES google_key.c google_login.c object_url.c refusal.c session.c xml_text.c
    LINK decant_net)
