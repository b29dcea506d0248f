// SPDX-License-Identifier: Apache-2.0
/* base/crypto/pem.h - OpenSSL wrappers for certificates, keys and signatures. */
#pragma once
#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/cleanup.h"
#include "decant/err.h"

/* Cleanup functions for DC_AUTO(). */
static inline void dc_x509_free_at(X509 **x)
{
    X509_free(*x);
}

static inline void dc_pkey_free_at(EVP_PKEY **key)
{
    EVP_PKEY_free(*key);
}

static inline void dc_bio_free_at(BIO **b)
{
    BIO_free(*b);
}

/*
 * Return the first certificate or private key in pem, which the caller must free. Return NULL
 * if pem is NULL or contains no readable item. Encrypted keys are not supported. Both clear
 * OpenSSL's error queue.
 */
X509 *dc_pem_read_cert(const char *pem);
EVP_PKEY *dc_pem_read_key(const char *pem);

/*
 * Checks that x is a currently valid TLS client certificate, signed by a CA in the bundle
 * ca_pem. Fails with DC_DENIED if not, and with DC_INTERNAL if ca_pem contains no certificate.
 */
int dc_pem_check_client(X509 *x, const char *ca_pem, struct dc_err *err);
/* Copies the subject's common name. Returns false if it is missing or does not fit. */
bool dc_pem_common_name(X509 *x, char *ret, size_t size);

/* --- Certificate details for diagnostics --- */

struct dc_x509 {
    char name[64]; /* The common name, with '?' for anything but printable ASCII. */
    int64_t not_before_ms, not_after_ms; /* Unix time. */
};

/* Parses the first certificate in pem. Fails with DC_BAD_INPUT if none is readable. */
int dc_x509_parse(const char *pem, struct dc_x509 *ret, struct dc_err *err);
/* Returns whether a certificate in ca_pem signed the one in pem. Ignores dates and purposes. */
bool dc_x509_signed_by(const char *pem, const char *ca_pem);

/* --- Token signatures --- */

/*
 * Encodes data as unpadded base64url (RFC 4648, section 5). Returns a malloc'ed string, or NULL
 * if out of memory.
 */
char *dc_base64url(const void *data, size_t len);
/*
 * Returns the digest to use when signing with key, or NULL for EdDSA, which hashes internally.
 */
const EVP_MD *dc_signature_digest(const EVP_PKEY *key);
/*
 * Signs text with key, using SHA-256 unless the key is EdDSA. Returns the signature as a
 * malloc'ed base64url string, or NULL if out of memory or the key cannot sign.
 */
char *dc_sign_text(EVP_PKEY *key, const char *text);
