// SPDX-License-Identifier: Apache-2.0
/*
 * age/primitives.h - thread-safe wrappers for the OpenSSL primitives that age uses. They fail
 * with DC_INTERNAL.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_AGE_KEY   32 /* Size of an HMAC, and of every key except the file key. */
#define DC_AGE_TAG   16
#define DC_AGE_NONCE 12

int dc_age_random(void *ret, size_t len, struct dc_err *err);
/* HMAC (RFC 2104) and HKDF (RFC 5869), both with SHA-256. */
int dc_age_hmac(const uint8_t key[DC_AGE_KEY], const void *data, size_t len,
                uint8_t ret[DC_AGE_KEY], struct dc_err *err);
int dc_age_hkdf(const uint8_t *secret, size_t len, const uint8_t *salt, size_t salt_len,
                const char *info, uint8_t ret[DC_AGE_KEY], struct dc_err *err);
int dc_age_poly1305(const uint8_t key[DC_AGE_KEY], const void *data, size_t len,
                    uint8_t ret[DC_AGE_TAG], struct dc_err *err);
/*
 * X25519 (RFC 7748). A NULL point means the base point. Fails with DC_CORRUPT if a low-order
 * point makes the result zero.
 */
int dc_age_x25519(const uint8_t scalar[DC_AGE_KEY], const uint8_t *point,
                  uint8_t ret[DC_AGE_KEY], struct dc_err *err);

/*
 * Encrypts len bytes, at most 64 KiB, with ChaCha20-Poly1305 (RFC 8439), and appends the tag.
 */
int dc_age_encrypt(const uint8_t key[DC_AGE_KEY], const uint8_t nonce[DC_AGE_NONCE],
                   const void *from, size_t len, uint8_t *to, struct dc_err *err);
/*
 * Decrypts len bytes, which the tag follows. If the tag is wrong, sets *ret_authentic to false,
 * and `to` must not be used.
 */
int dc_age_decrypt(const uint8_t key[DC_AGE_KEY], const uint8_t nonce[DC_AGE_NONCE],
                   const uint8_t *from, size_t len, void *to, bool *ret_authentic,
                   struct dc_err *err);
/* Compares two buffers in constant time. */
bool dc_age_is_equal(const void *a, const void *b, size_t len);
