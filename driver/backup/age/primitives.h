// SPDX-License-Identifier: Apache-2.0
/* age/primitives.h - what age needs of OpenSSL. Any thread may call these; each fails with DC_INTERNAL. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_AGE_KEY   32 /* bytes of each key but the file key, and of an HMAC */
#define DC_AGE_TAG   16
#define DC_AGE_NONCE 12

int dc_age_random(void *ret, size_t len, struct dc_err *err);
/* With SHA-256: RFC 2104, RFC 5869. */
int dc_age_hmac(const uint8_t key[DC_AGE_KEY], const void *data, size_t len,
                uint8_t ret[DC_AGE_KEY], struct dc_err *err);
int dc_age_hkdf(const uint8_t *secret, size_t len, const uint8_t *salt, size_t salt_len,
                const char *info, uint8_t ret[DC_AGE_KEY], struct dc_err *err);
int dc_age_poly1305(const uint8_t key[DC_AGE_KEY], const void *data, size_t len,
                    uint8_t ret[DC_AGE_TAG], struct dc_err *err);
/* RFC 7748. point NULL: the base point. DC_CORRUPT: the result is zero, as the point has a low order. */
int dc_age_x25519(const uint8_t scalar[DC_AGE_KEY], const uint8_t *point,
                  uint8_t ret[DC_AGE_KEY], struct dc_err *err);

/* ChaCha20-Poly1305, RFC 8439. len is that of the plain text, at most 64 KiB; the tag follows the encrypted one. */
int dc_age_encrypt(const uint8_t key[DC_AGE_KEY], const uint8_t nonce[DC_AGE_NONCE],
                   const void *from, size_t len, uint8_t *to, struct dc_err *err);
/* *ret_authentic false: the tag does not fit, and `to` holds nothing of use. */
int dc_age_decrypt(const uint8_t key[DC_AGE_KEY], const uint8_t nonce[DC_AGE_NONCE],
                   const uint8_t *from, size_t len, void *to, bool *ret_authentic,
                   struct dc_err *err);
/* In constant time. */
bool dc_age_is_equal(const void *a, const void *b, size_t len);
