// SPDX-License-Identifier: Apache-2.0
/* age/primitives.c - wrappers for the OpenSSL primitives that age uses. */
#include "age/primitives.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>

#include "decant/cleanup.h"

/*
 * Clears OpenSSL's error queue, or a stale entry would be blamed for this thread's next TLS
 * failure.
 */
static int fail_library(const char *algorithm, struct dc_err *err)
{
    ERR_clear_error();
    return dc_fail(err, DC_INTERNAL, 0,
                   "OpenSSL cannot compute %s, which encryption needs; is it in FIPS mode?",
                   algorithm);
}

int dc_age_random(void *ret, size_t len, struct dc_err *err)
{
    return RAND_priv_bytes(ret, (int)len) == 1 ? 0 : fail_library("random numbers", err);
}

bool dc_age_is_equal(const void *a, const void *b, size_t len)
{
    return CRYPTO_memcmp(a, b, len) == 0;
}

int dc_age_hmac(const uint8_t key[DC_AGE_KEY], const void *data, size_t len,
                uint8_t ret[DC_AGE_KEY], struct dc_err *err)
{
    return HMAC(EVP_sha256(), key, DC_AGE_KEY, data, len, ret, NULL)
               ? 0
               : fail_library("HMAC-SHA-256", err);
}

/* age only needs one block of HKDF output. */
int dc_age_hkdf(const uint8_t *secret, size_t len, const uint8_t *salt, size_t salt_len,
                const char *info, uint8_t ret[DC_AGE_KEY], struct dc_err *err)
{
    uint8_t extracted[DC_AGE_KEY];
    char block[64];

    (void)snprintf(block, sizeof block, "%s\1", info);
    if (!HMAC(EVP_sha256(), salt ? (const void *)salt : "", (int)salt_len, secret, len,
              extracted, NULL))
        return fail_library("HMAC-SHA-256", err);
    int rc = dc_age_hmac(extracted, block, strlen(block), ret, err);
    explicit_bzero(extracted, sizeof extracted);
    return rc;
}

int dc_age_poly1305(const uint8_t key[DC_AGE_KEY], const void *data, size_t len,
                    uint8_t ret[DC_AGE_TAG], struct dc_err *err)
{
    return EVP_Q_mac(NULL, "POLY1305", NULL, NULL, NULL, key, DC_AGE_KEY, data, len, ret,
                     DC_AGE_TAG, NULL)
               ? 0
               : fail_library("Poly1305", err);
}

static void free_key(EVP_PKEY **key)
{
    EVP_PKEY_free(*key);
}

static void free_exchange(EVP_PKEY_CTX **exchange)
{
    EVP_PKEY_CTX_free(*exchange);
}

int dc_age_x25519(const uint8_t scalar[DC_AGE_KEY], const uint8_t *point,
                  uint8_t ret[DC_AGE_KEY], struct dc_err *err)
{
    DC_AUTO(free_key)
    EVP_PKEY *own = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, scalar, DC_AGE_KEY);
    size_t len = DC_AGE_KEY;

    if (own && !point && EVP_PKEY_get_raw_public_key(own, ret, &len) == 1)
        return 0;
    if (!own || !point)
        return fail_library("X25519", err);
    DC_AUTO(free_key)
    EVP_PKEY *other = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, point, DC_AGE_KEY);
    DC_AUTO(free_exchange) EVP_PKEY_CTX *exchange = EVP_PKEY_CTX_new(own, NULL);

    if (!other || !exchange || EVP_PKEY_derive_init(exchange) != 1 ||
        EVP_PKEY_derive_set_peer(exchange, other) != 1)
        return fail_library("X25519", err);
    if (EVP_PKEY_derive(exchange, ret, &len) == 1)
        return 0;
    ERR_clear_error();
    return dc_fail(err, DC_CORRUPT, 0,
                   "the header of the encrypted file has an invalid X25519 share");
}

static void free_cipher(EVP_CIPHER_CTX **cipher)
{
    EVP_CIPHER_CTX_free(*cipher);
}

int dc_age_encrypt(const uint8_t key[DC_AGE_KEY], const uint8_t nonce[DC_AGE_NONCE],
                   const void *from, size_t len, uint8_t *to, struct dc_err *err)
{
    DC_AUTO(free_cipher) EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    int n;

    if (!c || EVP_EncryptInit_ex(c, EVP_chacha20_poly1305(), NULL, key, nonce) != 1 ||
        (len > 0 && EVP_EncryptUpdate(c, to, &n, from, (int)len) != 1) ||
        EVP_EncryptFinal_ex(c, to + len, &n) != 1 ||
        EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_AEAD_GET_TAG, DC_AGE_TAG, to + len) != 1)
        return fail_library("ChaCha20-Poly1305", err);
    return 0;
}

int dc_age_decrypt(const uint8_t key[DC_AGE_KEY], const uint8_t nonce[DC_AGE_NONCE],
                   const uint8_t *from, size_t len, void *to, bool *ret_authentic,
                   struct dc_err *err)
{
    DC_AUTO(free_cipher) EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
    uint8_t tag[DC_AGE_TAG];
    int n;

    memcpy(tag, from + len, sizeof tag);
    if (!c || EVP_DecryptInit_ex(c, EVP_chacha20_poly1305(), NULL, key, nonce) != 1 ||
        EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_AEAD_SET_TAG, DC_AGE_TAG, tag) != 1 ||
        (len > 0 && EVP_DecryptUpdate(c, to, &n, from, (int)len) != 1))
        return fail_library("ChaCha20-Poly1305", err);
    *ret_authentic = EVP_DecryptFinal_ex(c, tag, &n) == 1;
    if (!*ret_authentic)
        ERR_clear_error();
    return 0;
}
