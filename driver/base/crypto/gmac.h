// SPDX-License-Identifier: Apache-2.0
/* base/crypto/gmac.h - AES-256-GMAC, a keyed checksum that is much faster than SHA-256. */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_GMAC_KEY 32
#define DC_GMAC_TAG 16

/*
 * Computes the GMAC of up to 2 GiB, with an IV of 12 zero bytes. The fixed IV makes it a
 * checksum rather than a MAC: whoever sees the key or the tags can construct collisions.
 */
int dc_gmac(const uint8_t key[DC_GMAC_KEY], const void *data, size_t len,
            uint8_t ret[DC_GMAC_TAG], struct dc_err *err);
