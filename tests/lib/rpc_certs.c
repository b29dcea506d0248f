// SPDX-License-Identifier: Apache-2.0
/* rpc_certs.c - creates certificates with any validity and name, for the gRPC tests. */
#include "lib/rpc_certs.h"

#include <assert.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/program/startup.h"

struct authority {
    X509 *cert;
    EVP_PKEY *key;
};

static void require_success(int ok, const char *what)
{
    if (ok)
        return;
    (void)fprintf(stderr, "rpc_certs: cannot %s\n", what);
    abort();
}

static void extend(X509 *cert, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX ctx;

    X509V3_set_ctx(&ctx, issuer, cert, NULL, NULL, 0);
    X509_EXTENSION *ext = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
    require_success(ext != NULL, value);
    require_success(X509_add_ext(cert, ext, -1), value);
    X509_EXTENSION_free(ext);
}

/* Returns an unsigned certificate for the key, without extensions. */
static X509 *create_unsigned_certificate(const char *cn, EVP_PKEY *key, long from_s,
                                         long until_s)
{
    X509 *x = X509_new();
    X509_NAME *name = x ? X509_get_subject_name(x) : NULL;
    unsigned char serial[8];

    require_success(x != NULL && RAND_bytes(serial, sizeof serial) == 1, "begin a certificate");
    BIGNUM *number = BN_bin2bn(serial, sizeof serial, NULL);
    require_success(
        X509_set_version(x, 2) && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(x)) &&
            X509_gmtime_adj(X509_getm_notBefore(x), from_s) &&
            X509_gmtime_adj(X509_getm_notAfter(x), until_s) && X509_set_pubkey(x, key) &&
            X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, (const unsigned char *)cn, -1,
                                       -1, 0),
        "fill a certificate");
    BN_free(number);
    return x;
}

struct authority *authority_new(const char *name)
{
    struct authority *a = calloc(1, sizeof *a);

    dc_disable_openssl_atexit(); /* dc_rpc_init() comes later */
    require_success(a != NULL, "get memory");
    a->key = EVP_EC_gen("P-256");
    require_success(a->key != NULL, "make a key");
    a->cert = create_unsigned_certificate(name, a->key, -1000000, 1000000);
    require_success(X509_set_issuer_name(a->cert, X509_get_subject_name(a->cert)),
                    "name an issuer");
    extend(a->cert, a->cert, NID_basic_constraints, "critical,CA:TRUE");
    extend(a->cert, a->cert, NID_key_usage, "critical,keyCertSign,cRLSign");
    extend(a->cert, a->cert, NID_subject_key_identifier, "hash");
    require_success(X509_sign(a->cert, a->key, EVP_sha256()), "sign");
    return a;
}

void authority_free(struct authority *a)
{
    X509_free(a->cert);
    EVP_PKEY_free(a->key);
    free(a);
}

static FILE *open_temporary_file(const char *dir, const char *name, char path[static 256])
{
    (void)snprintf(path, 256, "%s/%s.new", dir, name);
    FILE *f = fopen(path, "w");
    require_success(f != NULL, path);
    return f;
}

static void close_and_rename(FILE *f, const char *dir, const char *name)
{
    char from[256], to[256];

    (void)snprintf(from, sizeof from, "%s/%s.new", dir, name);
    (void)snprintf(to, sizeof to, "%s/%s", dir, name);
    require_success(fclose(f) == 0 && rename(from, to) == 0, to);
}

void cert_write(const char *dir, const struct cert *cert, const struct authority *signer,
                const struct authority *const trusted[])
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char path[256], dns[128];

    require_success(key != NULL, "make a key");
    X509 *x = create_unsigned_certificate(cert->cn, key, cert->from_s, cert->until_s);
    require_success(X509_set_issuer_name(x, X509_get_subject_name(signer->cert)),
                    "name an issuer");
    extend(x, signer->cert, NID_basic_constraints, "critical,CA:FALSE");
    extend(x, signer->cert, NID_authority_key_identifier, "keyid");
    if (cert->usage)
        extend(x, signer->cert, NID_ext_key_usage, cert->usage);
    (void)snprintf(dns, sizeof dns, "DNS:%s", cert->dns ? cert->dns : "");
    if (cert->dns)
        extend(x, signer->cert, NID_subject_alt_name, dns);
    require_success(X509_sign(x, signer->key, EVP_sha256()), "sign");

    (void)mkdir(dir, 0700);
    FILE *f = open_temporary_file(dir, "ca.crt", path);
    for (size_t i = 0; trusted[i]; i++)
        require_success(PEM_write_X509(f, trusted[i]->cert), path);
    close_and_rename(f, dir, "ca.crt");
    f = open_temporary_file(dir, "tls.key", path);
    require_success(PEM_write_PrivateKey(f, key, NULL, NULL, 0, NULL, NULL), path);
    close_and_rename(f, dir, "tls.key");
    f = open_temporary_file(dir, "tls.crt", path);
    require_success(PEM_write_X509(f, x), path);
    close_and_rename(f, dir, "tls.crt");
    X509_free(x);
    EVP_PKEY_free(key);
}
