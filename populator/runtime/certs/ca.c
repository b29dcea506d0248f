// SPDX-License-Identifier: Apache-2.0
/* runtime/certs/ca.c - creates and inspects X.509 certificates with OpenSSL. */
#include "runtime/certs/ca.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/crypto/pem.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "decant/cleanup.h"

/*
 * Backdate certificates by this much, or a tenth of their lifetime if that is less, to allow
 * for clock skew.
 */
#define BACKDATE_S 300
/* A serial number must be positive and at most 20 octets long (RFC 5280, section 4.1.2.2). */
#define SERIAL_BYTES 16
#define PEM_MAX      (64u << 10)

void dc_key_pair_done(struct dc_key_pair *p)
{
    dc_secret_free(&p->key);
    free(p->crt);
    *p = (struct dc_key_pair){0};
}

/* Report OpenSSL's first error as an internal one, and clear the thread's error queue. */
static int fail_openssl(struct dc_err *err, const char *what)
{
    unsigned long code = ERR_get_error();
    const char *why = ERR_reason_error_string(code);

    ERR_clear_error();
    return dc_fail(err, DC_INTERNAL, 0, "%s: %s", what,
                   why ? why : "OpenSSL reported no reason");
}

/* --- Inspecting certificates --- */

static bool asn1_time_to_seconds(const ASN1_TIME *time, int64_t *ret)
{
    struct tm tm;

    if (ASN1_TIME_to_tm(time, &tm) != 1)
        return false;
    *ret = (int64_t)timegm(&tm);
    return true;
}

static void get_common_name(X509_NAME *name, char ret[static 64])
{
    /* The name may have been truncated. */
    if (X509_NAME_get_text_by_NID(name, NID_commonName, ret, 64) < 0 || strlen(ret) == 63)
        ret[0] = '\0';
}

bool dc_cert_inspect(const char *crt, const char *key, struct dc_cert_facts *ret)
{
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(crt);
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *k = key ? dc_pem_read_key(key) : NULL;
    struct dc_cert_facts f = {0};
    bool ok = x && (!key || (k && X509_check_private_key(x, k) == 1)) &&
              asn1_time_to_seconds(X509_get0_notBefore(x), &f.from_s) &&
              asn1_time_to_seconds(X509_get0_notAfter(x), &f.until_s);

    if (ok) {
        f.is_ca = X509_check_ca(x) == 1;
        f.server = X509_check_purpose(x, X509_PURPOSE_SSL_SERVER, 0) == 1;
        f.client = X509_check_purpose(x, X509_PURPOSE_SSL_CLIENT, 0) == 1;
        get_common_name(X509_get_subject_name(x), f.name);
        *ret = f;
    }
    ERR_clear_error();
    return ok;
}

static void names_free_at(GENERAL_NAMES **names)
{
    GENERAL_NAMES_free(*names);
}

/*
 * Whether the subject alternative names include `name`, such as "DNS:a.example" or
 * "IP:10.0.0.1".
 */
static bool has_name(const GENERAL_NAMES *all, const char *name)
{
    bool dns = strncmp(name, "DNS:", 4) == 0;
    ASN1_OCTET_STRING *address = dns ? NULL : a2i_IPADDRESS(name + strlen("IP:"));
    const char *host = name + strlen("DNS:");
    bool found = false;

    for (int i = 0; i < sk_GENERAL_NAME_num(all) && !found; i++) {
        const GENERAL_NAME *n = sk_GENERAL_NAME_value(all, i);

        if (n->type == GEN_DNS && dns)
            found = (size_t)ASN1_STRING_length(n->d.dNSName) == strlen(host) &&
                    memcmp(ASN1_STRING_get0_data(n->d.dNSName), host, strlen(host)) == 0;
        else if (n->type == GEN_IPADD && address)
            found = ASN1_OCTET_STRING_cmp(n->d.iPAddress, address) == 0;
    }
    ASN1_OCTET_STRING_free(address);
    return found;
}

bool dc_cert_has_names(const char *crt, const char *names)
{
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(crt);
    DC_AUTO(names_free_at)
    GENERAL_NAMES *all = x ? X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL) : NULL;
    dc_autofree char *left = dc_xstrdup(names);
    char *rest = left;
    bool has = all != NULL;

    for (const char *name = strsep(&rest, ","); name && has; name = strsep(&rest, ","))
        has = has_name(all, name);
    ERR_clear_error();
    return has;
}

bool dc_ca_has_signed(const char *ca_crt, const char *crt)
{
    DC_AUTO(dc_x509_free_at) X509 *ca = dc_pem_read_cert(ca_crt);
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(crt);
    bool ok = ca && x && X509_check_issued(ca, x) == X509_V_OK &&
              X509_verify(x, X509_get0_pubkey(ca)) == 1;

    ERR_clear_error();
    return ok;
}

/* --- Creating certificates --- */

/* A certificate under construction, with its key and its issuer. */
struct cert_builder {
    X509 *x;
    EVP_PKEY *key;
    X509 *issuer; /* The same as `x` for a self-signed CA. */
    EVP_PKEY *signer;
    int64_t from_s, until_s;
};

static int set_serial(X509 *x)
{
    unsigned char bytes[SERIAL_BYTES];
    BIGNUM *n;
    int ok = 0;

    if (RAND_bytes(bytes, sizeof bytes) != 1)
        return 0;
    /* Make the number positive, with a fixed length. */
    bytes[0] = (unsigned char)((bytes[0] & 0x7f) | 0x40);
    n = BN_bin2bn(bytes, sizeof bytes, NULL);
    if (n)
        ok = BN_to_ASN1_INTEGER(n, X509_get_serialNumber(x)) != NULL;
    BN_free(n);
    return ok;
}

static int set_name(X509 *x, const char *name)
{
    return X509_NAME_add_entry_by_NID(X509_get_subject_name(x), NID_commonName, MBSTRING_UTF8,
                                      (const unsigned char *)name, -1, -1, 0);
}

static int add_extension(const struct cert_builder *m, int nid, const char *value)
{
    X509V3_CTX ctx;
    X509_EXTENSION *e;
    int ok;

    X509V3_set_ctx_nodb(&ctx);
    X509V3_set_ctx(&ctx, m->issuer, m->x, NULL, NULL, 0);
    e = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
    ok = e ? X509_add_ext(m->x, e, -1) : 0;
    X509_EXTENSION_free(e);
    return ok;
}

static int begin_certificate(struct cert_builder *m, const char *name, struct dc_err *err)
{
    m->x = X509_new();
    m->key = EVP_EC_gen("P-256");
    if (!m->x || !m->key || X509_set_version(m->x, X509_VERSION_3) != 1 ||
        X509_set_pubkey(m->x, m->key) != 1 || !set_serial(m->x) || !set_name(m->x, name) ||
        !ASN1_TIME_set(X509_getm_notBefore(m->x), (time_t)m->from_s) ||
        !ASN1_TIME_set(X509_getm_notAfter(m->x), (time_t)m->until_s))
        return fail_openssl(err, "new certificate");
    return 0;
}

static char *copy_pem_from_bio(BIO *b)
{
    char *data = NULL;
    long len = BIO_get_mem_data(b, &data);

    return len > 0 && len < PEM_MAX ? dc_xstrndup(data, (size_t)len) : NULL;
}

static int sign_certificate(const struct cert_builder *m, struct dc_key_pair *ret,
                            struct dc_err *err)
{
    DC_AUTO(dc_bio_free_at) BIO *crt = BIO_new(BIO_s_mem());
    DC_AUTO(dc_bio_free_at) BIO *key = BIO_new(BIO_s_secmem()); /* Wiped when freed. */
    DC_AUTO(dc_key_pair_done) struct dc_key_pair p = {0};

    if (!crt || !key || X509_set_issuer_name(m->x, X509_get_subject_name(m->issuer)) != 1 ||
        X509_sign(m->x, m->signer, EVP_sha256()) == 0 || PEM_write_bio_X509(crt, m->x) != 1 ||
        PEM_write_bio_PrivateKey(key, m->key, NULL, NULL, 0, NULL, NULL) != 1)
        return fail_openssl(err, "signing a certificate");
    p = (struct dc_key_pair){copy_pem_from_bio(crt), copy_pem_from_bio(key)};
    if (!p.crt || !p.key)
        return dc_fail(err, DC_INTERNAL, 0,
                       "the new certificate or its key is empty or too long");
    *ret = p;
    p = (struct dc_key_pair){0};
    return 0;
}

static int64_t backdate_start(int64_t now_s, uint64_t life_s)
{
    return now_s - (int64_t)DC_MIN(life_s / 10, BACKDATE_S);
}

int dc_ca_make(int64_t now_s, uint64_t life_s, struct dc_key_pair *ret, struct dc_err *err)
{
    DC_AUTO(dc_x509_free_at) X509 *x = NULL;
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *key = NULL;
    struct cert_builder m = {.from_s = backdate_start(now_s, life_s),
                             .until_s = now_s + (int64_t)life_s};
    uint32_t tag = 0;
    char name[32];

    /*
     * Give each CA a unique name, because the old and new ones share a bundle during rotation.
     */
    if (RAND_bytes((unsigned char *)&tag, sizeof tag) != 1)
        return fail_openssl(err, "random bytes");
    (void)snprintf(name, sizeof name, "decant-ca-%08x", tag);
    int rc = begin_certificate(&m, name, err);
    x = m.x;
    key = m.key;
    if (rc != 0)
        return -1;
    m.issuer = m.x;
    m.signer = m.key;
    if (!add_extension(&m, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") ||
        !add_extension(&m, NID_key_usage, "critical,keyCertSign,cRLSign") ||
        !add_extension(&m, NID_subject_key_identifier, "hash"))
        return fail_openssl(err, "extensions of a CA certificate");
    return sign_certificate(&m, ret, err);
}

static int add_leaf_extensions(const struct cert_builder *m, const struct dc_leaf_spec *spec)
{
    char dns[80];

    (void)snprintf(dns, sizeof dns, "DNS:%s", spec->name);
    const char *names = spec->names ? spec->names : dns;
    return add_extension(m, NID_basic_constraints, "critical,CA:FALSE") &&
           add_extension(m, NID_key_usage, "critical,digitalSignature") &&
           add_extension(m, NID_ext_key_usage, spec->server ? "serverAuth" : "clientAuth") &&
           (!spec->server || add_extension(m, NID_subject_alt_name, names)) &&
           add_extension(m, NID_subject_key_identifier, "hash") &&
           add_extension(m, NID_authority_key_identifier, "keyid");
}

int dc_ca_issue(const struct dc_key_pair *ca, const struct dc_leaf_spec *spec, int64_t now_s,
                struct dc_key_pair *ret, struct dc_err *err)
{
    DC_AUTO(dc_x509_free_at) X509 *issuer = dc_pem_read_cert(ca->crt), *x = NULL;
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *signer = dc_pem_read_key(ca->key), *key = NULL;
    struct dc_cert_facts facts;

    if (!issuer || !signer || !dc_cert_inspect(ca->crt, ca->key, &facts) || !facts.is_ca)
        return dc_fail(err, DC_BAD_INPUT, 0, "expected a CA certificate and its key");
    if (facts.until_s <= now_s)
        return dc_fail(err, DC_BAD_INPUT, 0, "the CA certificate has expired");
    struct cert_builder m = {
        .issuer = issuer,
        .signer = signer,
        .from_s = backdate_start(now_s, spec->life_s),
        .until_s = DC_MIN(now_s + (int64_t)spec->life_s, facts.until_s),
    };
    int rc = begin_certificate(&m, spec->name, err);
    x = m.x;
    key = m.key;
    if (rc != 0)
        return -1;
    if (!add_leaf_extensions(&m, spec))
        return fail_openssl(err, "extensions of a certificate");
    return sign_certificate(&m, ret, err);
}
