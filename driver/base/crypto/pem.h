// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/pem.h - certificates, keys and signatures, over OpenSSL, and locals that own
 * them.
 */
#pragma once
#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/cleanup.h"
#include "decant/err.h"

/* For DC_AUTO(). */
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
 * The first certificate, or private key, in pem; the caller's to free. NULL: there is none that can be
 * read, or pem is NULL. An encrypted key cannot be read. OpenSSL's queue of errors is empty afterwards.
 */
X509 *dc_pem_read_cert(const char *pem);
EVP_PKEY *dc_pem_read_key(const char *pem);

/*
 * Whether x is valid now, for a TLS client, and signed by one of the authorities in ca_pem, a bundle.
 * DC_DENIED: it is not; DC_INTERNAL: ca_pem has no certificate.
 */
int dc_pem_check_client(X509 *x, const char *ca_pem, struct dc_err *err);
/* The common name; false: there is none, or it does not fit. */
bool dc_pem_common_name(X509 *x, char *ret, size_t size);

/* --- What a certificate says of itself, for people who ask whether it is still good --- */

struct dc_x509 {
    char name[64]; /* the common name; what is no plain letter is a question mark */
    int64_t not_before_ms, not_after_ms; /* since 1970 */
};

/* The first certificate of a PEM text. DC_BAD_INPUT: there is none that can be read. */
int dc_x509_parse(const char *pem, struct dc_x509 *ret, struct dc_err *err);
/* Whether one of the certificates in ca_pem has signed it. Dates and purposes are not looked at. */
bool dc_x509_signed_by(const char *pem, const char *ca_pem);

/* --- Signatures of texts, as tokens carry them --- */

/* base64url without padding (RFC 4648, section 5); malloc'ed. NULL: out of memory. */
char *dc_base64url(const void *data, size_t len);
/* What is signed of a text; NULL: the text itself, for the algorithm has a digest of its own. */
const EVP_MD *dc_signature_digest(const EVP_PKEY *key);
/*
 * The signature of text in base64url, by SHA-256 and the key's own algorithm (Ed25519: its own digest);
 * malloc'ed. NULL: out of memory, or the key cannot sign.
 */
char *dc_signature(EVP_PKEY *key, const char *text);
