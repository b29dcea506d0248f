# SPDX-License-Identifier: Apache-2.0
decant_library(bucket CONVERSION
    SOURCES client.c error_response.c object_url.c session.c token_exchange.c
    LINK decant_net decant_xml)
