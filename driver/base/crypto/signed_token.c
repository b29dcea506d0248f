// SPDX-License-Identifier: Apache-2.0
/* base/crypto/signed_token.c - tokens signed with a TLS key. */
#include "base/crypto/signed_token.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/crypto/pem.h"
#include "base/system/small_file.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "decant/cleanup.h"

#define PREFIX   "decant1."
#define CONTEXT  "decant-pass-1\n"
#define PEM_MAX  (64u * 1024)
#define TEXT_MAX 2048u
#define CERT_MAX 3072u
#define SIGN_MAX 1024u /* Size of an RSA-8192 signature. */
#define B64(n)   (((n) + 2) / 3 * 4 + 1)

struct bytes {
    uint8_t *data;
    size_t len;
};

static void bytes_done(struct bytes *b)
{
    free(b->data);
}

static void md_free_at(EVP_MD_CTX **m)
{
    EVP_MD_CTX_free(*m);
}

/* --- base64url without padding: RFC 4648 section 5 --- */

static bool decode_base64url(const char *text, size_t len, size_t max, struct bytes *ret)
{
    size_t padded = (len + 3) / 4 * 4;

    if (len == 0 || len % 4 == 1 || len > B64(max))
        return false;
    dc_autofree char *plain = malloc(padded + 1);
    uint8_t *data = malloc(padded);
    if (!plain || !data) {
        free(data);
        return false;
    }
    memset(plain, '=', padded);
    for (size_t i = 0; i < len; i++)
        plain[i] = text[i] == '-' ? '+' : text[i] == '_' ? '/' : text[i];
    plain[padded] = '\0';
    int n = EVP_DecodeBlock(data, (unsigned char *)plain, (int)padded);
    if (n < 0 || (size_t)n < padded - len) {
        free(data);
        return false;
    }
    *ret = (struct bytes){data, (size_t)n - (padded - len)};
    return true;
}

/* --- Creating tokens --- */

static int join_token(const char *text, const struct bytes *cert, const char *signature,
                      char **ret, struct dc_err *err)
{
    dc_autofree char *a = dc_base64url(text, strlen(text));
    dc_autofree char *b = dc_base64url(cert->data, cert->len);
    char *pass = a && b ? dc_asprintf(PREFIX "%s.%s.%s", a, b, signature) : NULL;

    if (!pass)
        return dc_fail(err, DC_NO_MEMORY, 0, "pass");
    *ret = pass;
    return 0;
}

int dc_signed_token_create(const char *crt, const char *key_pem, const char *text, char **ret,
                           struct dc_err *err)
{
    DC_AUTO(bytes_done) struct bytes cert = {0};
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(crt);
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *key = dc_pem_read_key(key_pem);
    dc_autofree char *message = dc_asprintf(CONTEXT "%s", text);
    int len = x ? i2d_X509(x, &cert.data) : -1;

    ERR_clear_error();
    if (len <= 0 || !key || (size_t)len > CERT_MAX || strlen(text) > TEXT_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "tls.crt and tls.key: expected a PEM certificate and its key");
    cert.len = (size_t)len;
    dc_autofree char *signature = message ? dc_sign_text(key, message) : NULL;
    if (!signature)
        return dc_fail(err, DC_INTERNAL, 0, "sign with tls.key");
    return join_token(text, &cert, signature, ret, err);
}

int dc_signed_token_create_from_dir(const char *dir, const char *text, char **ret,
                                    struct dc_err *err)
{
    DC_AUTO(dc_secret_free) char *key = NULL;
    dc_autofree char *crt = NULL;

    if (dc_small_file_read_text(dir, "tls.crt", PEM_MAX, &crt, err) != 0 ||
        dc_small_file_read_text(dir, "tls.key", PEM_MAX, &key, err) != 0)
        return -1;
    int rc = dc_signed_token_create(crt, key, text, ret, err);
    return rc == 0 ? 0 : dc_wrap(err, "%s", dir);
}

/* --- Verifying tokens --- */

static int check_cert(X509 *x, const char *ca_pem, const char *common_name, struct dc_err *err)
{
    char name[128];

    if (dc_pem_check_client(x, ca_pem, err) != 0)
        return dc_wrap(err, err->kind == DC_DENIED ? "the token's certificate" : "ca.crt");
    if (!dc_pem_common_name(x, name, sizeof name) || strcmp(name, common_name) != 0)
        return dc_fail(err, DC_DENIED, 0, "the token's certificate was not issued to %s",
                       common_name);
    return 0;
}

static bool is_signed(X509 *x, const char *text, const struct bytes *signature)
{
    DC_AUTO(md_free_at) EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *key = X509_get_pubkey(x);
    dc_autofree char *message = dc_asprintf(CONTEXT "%s", text);

    return ctx && key && message &&
           EVP_DigestVerifyInit(ctx, NULL, dc_signature_digest(key), NULL, key) == 1 &&
           EVP_DigestVerify(ctx, signature->data, signature->len,
                            (const unsigned char *)message, strlen(message)) == 1;
}

/* Decodes the three parts that follow the prefix. Returns false if the token is malformed. */
static bool split_token(const char *pass, struct bytes *text, struct bytes *cert,
                        struct bytes *signature)
{
    size_t len = strnlen(pass, DC_SIGNED_TOKEN_MAX);

    if (len == DC_SIGNED_TOKEN_MAX || !dc_is_signed_token(pass))
        return false;
    const char *a = pass + strlen(PREFIX), *b = strchr(a, '.');
    const char *c = b ? strchr(b + 1, '.') : NULL;
    return c && decode_base64url(a, (size_t)(b - a), TEXT_MAX, text) &&
           decode_base64url(b + 1, (size_t)(c - b - 1), CERT_MAX, cert) &&
           decode_base64url(c + 1, strlen(c + 1), SIGN_MAX, signature);
}

bool dc_is_signed_token(const char *s)
{
    return strncmp(s, PREFIX, strlen(PREFIX)) == 0;
}

int dc_signed_token_verify(const char *dir, const char *common_name, const char *pass,
                           char **ret_text, struct dc_err *err)
{
    DC_AUTO(bytes_done) struct bytes text = {0}, cert = {0}, signature = {0};
    dc_autofree char *ca_pem = NULL;

    if (!split_token(pass, &text, &cert, &signature) || memchr(text.data, '\0', text.len))
        return dc_fail(err, DC_DENIED, 0, "the token is truncated or damaged");
    dc_autofree char *said = strndup((const char *)text.data, text.len);
    const unsigned char *at = cert.data;
    DC_AUTO(dc_x509_free_at) X509 *x = d2i_X509(NULL, &at, (long)cert.len);
    if (!said || !x) {
        ERR_clear_error();
        return dc_fail(err, DC_DENIED, 0, "the token is damaged");
    }
    if (dc_small_file_read_text(dir, "ca.crt", PEM_MAX, &ca_pem, err) != 0)
        return -1;
    int rc = check_cert(x, ca_pem, common_name, err);
    if (rc == 0 && !is_signed(x, said, &signature))
        rc = dc_fail(err, DC_DENIED, 0, "the token's signature is invalid");
    ERR_clear_error();
    if (rc == 0)
        *ret_text = dc_steal(said);
    return rc;
}

int dc_upload_host(const char *upload, char ret[DC_UPLOAD_HOST_SIZE], struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(upload, strlen(upload), hex, err) != 0)
        return -1;
    (void)snprintf(ret, DC_UPLOAD_HOST_SIZE, "decant-upload-%.32s", hex);
    return 0;
}
