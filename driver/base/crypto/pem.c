// SPDX-License-Identifier: Apache-2.0
/* base/crypto/pem.c - OpenSSL wrappers for certificates, keys and signatures. */
#include "base/crypto/pem.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "decant/cleanup.h"

X509 *dc_pem_read_cert(const char *pem)
{
    DC_AUTO(dc_bio_free_at) BIO *b = pem ? BIO_new_mem_buf(pem, -1) : NULL;
    X509 *x = b ? PEM_read_bio_X509(b, NULL, NULL, NULL) : NULL;

    ERR_clear_error();
    return x;
}

/*
 * Without this callback, OpenSSL would prompt on the terminal for an encrypted key's password.
 */
static int refuse_password(char *buf, int size, int writing, void *arg)
{
    (void)buf, (void)size, (void)writing, (void)arg;
    return -1;
}

EVP_PKEY *dc_pem_read_key(const char *pem)
{
    DC_AUTO(dc_bio_free_at) BIO *b = pem ? BIO_new_mem_buf(pem, -1) : NULL;
    EVP_PKEY *key = b ? PEM_read_bio_PrivateKey(b, NULL, refuse_password, NULL) : NULL;

    ERR_clear_error();
    return key;
}

/* --- Client certificates --- */

static void store_free_at(X509_STORE **s)
{
    X509_STORE_free(*s);
}

static void store_ctx_free_at(X509_STORE_CTX **s)
{
    X509_STORE_CTX_free(*s);
}

/* Trusts every certificate in pem. The bundle contains two during a CA rotation. */
static bool add_trusted_certs(X509_STORE *store, const char *pem)
{
    DC_AUTO(dc_bio_free_at) BIO *b = BIO_new_mem_buf(pem, -1);
    unsigned n = 0;

    for (X509 *ca = b ? PEM_read_bio_X509(b, NULL, NULL, NULL) : NULL; ca;
         ca = PEM_read_bio_X509(b, NULL, NULL, NULL)) {
        n += X509_STORE_add_cert(store, ca) == 1;
        X509_free(ca);
    }
    ERR_clear_error(); /* Reaching the end of the bundle queues an error. */
    return n > 0;
}

int dc_pem_check_client(X509 *x, const char *ca_pem, struct dc_err *err)
{
    DC_AUTO(store_free_at) X509_STORE *store = X509_STORE_new();
    DC_AUTO(store_ctx_free_at) X509_STORE_CTX *ctx = X509_STORE_CTX_new();

    if (!store || !ctx || !add_trusted_certs(store, ca_pem) ||
        X509_STORE_CTX_init(ctx, store, x, NULL) != 1 ||
        X509_STORE_CTX_set_purpose(ctx, X509_PURPOSE_SSL_CLIENT) != 1)
        return dc_fail(err, DC_INTERNAL, 0, "expected the CA certificate");
    bool valid = X509_verify_cert(ctx) == 1;
    ERR_clear_error();
    if (valid)
        return 0;
    return dc_fail(err, DC_DENIED, 0, "%s",
                   X509_verify_cert_error_string(X509_STORE_CTX_get_error(ctx)));
}

bool dc_pem_common_name(X509 *x, char *ret, size_t size)
{
    int n = X509_NAME_get_text_by_NID(X509_get_subject_name(x), NID_commonName, ret, (int)size);

    return n > 0 && (size_t)n == strlen(ret) && (size_t)n < size - 1;
}

/* --- Certificate details for diagnostics --- */

/* Limit on certificates per CA bundle. Even the system bundle has only a few hundred. */
#define CA_MAX 1000

static bool convert_time_to_ms(const ASN1_TIME *time, int64_t *ret)
{
    struct tm tm;

    if (ASN1_TIME_to_tm(time, &tm) != 1)
        return false;
    *ret = (int64_t)timegm(&tm) * 1000;
    return true;
}

int dc_x509_parse(const char *pem, struct dc_x509 *ret, struct dc_err *err)
{
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(pem);
    struct dc_x509 cert = {.name = "?"};

    if (!x)
        return dc_fail(err, DC_BAD_INPUT, 0, "no valid PEM certificate was found");
    if (!convert_time_to_ms(X509_get0_notBefore(x), &cert.not_before_ms) ||
        !convert_time_to_ms(X509_get0_notAfter(x), &cert.not_after_ms))
        return dc_fail(err, DC_BAD_INPUT, 0, "a certificate has invalid dates");
    if (X509_NAME_get_text_by_NID(X509_get_subject_name(x), NID_commonName, cert.name,
                                  sizeof cert.name) < 0)
        (void)snprintf(cert.name, sizeof cert.name, "?");
    for (char *c = cert.name; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
    *ret = cert;
    return 0;
}

bool dc_x509_signed_by(const char *pem, const char *ca_pem)
{
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(pem);
    DC_AUTO(dc_bio_free_at) BIO *b = BIO_new_mem_buf(ca_pem, -1);
    bool found = false;

    for (int i = 0; x && b && !found && i < CA_MAX; i++) {
        DC_AUTO(dc_x509_free_at) X509 *ca = PEM_read_bio_X509(b, NULL, NULL, NULL);

        if (!ca)
            break;
        found =
            X509_check_issued(ca, x) == X509_V_OK && X509_verify(x, X509_get0_pubkey(ca)) == 1;
    }
    ERR_clear_error();
    return found;
}

/* --- Token signatures --- */

#define SIGN_MAX 1024u /* Size of an RSA-8192 signature. */

static void md_free_at(EVP_MD_CTX **m)
{
    EVP_MD_CTX_free(*m);
}

char *dc_base64url(const void *data, size_t len)
{
    char *text = malloc((len + 2) / 3 * 4 + 1);

    if (!text)
        return NULL;
    int n = EVP_EncodeBlock((unsigned char *)text, data, (int)len);
    while (n > 0 && text[n - 1] == '=')
        n--;
    text[n] = '\0';
    for (char *c = text; *c; c++)
        *c = *c == '+' ? '-' : *c == '/' ? '_' : *c;
    return text;
}

const EVP_MD *dc_signature_digest(const EVP_PKEY *key)
{
    return EVP_PKEY_is_a(key, "ED25519") || EVP_PKEY_is_a(key, "ED448") ? NULL : EVP_sha256();
}

char *dc_sign_text(EVP_PKEY *key, const char *text)
{
    DC_AUTO(md_free_at) EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    uint8_t signature[SIGN_MAX];
    size_t len = sizeof signature;

    if (!ctx || EVP_DigestSignInit(ctx, NULL, dc_signature_digest(key), NULL, key) != 1 ||
        EVP_DigestSign(ctx, signature, &len, (const unsigned char *)text, strlen(text)) != 1) {
        ERR_clear_error();
        return NULL;
    }
    return dc_base64url(signature, len);
}
