// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/tls_profile.c - applies a tlsSecurityProfile to each connection. See CDI's
 * types_tlssecurityprofile.go and pkg/util/tls-crypto-watch.
 */
#include "frontend/tls_profile.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "decant/log.h"

/* The names of all ciphers that OpenSSL offers take 1.5 KiB. */
#define CIPHERS_MAX 4096
/* The ciphers of the Intermediate profile, without DHE, which CDI does not offer either. */
#define INTERMEDIATE "ECDHE+AESGCM:ECDHE+CHACHA20"

/* The cipher lists use OpenSSL's syntax. An empty list selects its default. */
struct tls_limits {
    bool only_tls13;
    char tls12[CIPHERS_MAX], tls13[CIPHERS_MAX];
};

struct dc_gw_tls_profile {
    json_t *spec;          /* The profile that `limits` was derived from, or NULL. */
    pthread_mutex_t mutex; /* Protects `limits`. */
    struct tls_limits limits;
};

struct dc_gw_tls_profile *dc_gw_tls_profile_new(void)
{
    struct dc_gw_tls_profile *p = dc_xcalloc(1, sizeof *p);

    pthread_mutex_init(&p->mutex, NULL);
    return p;
}

void dc_gw_tls_profile_free(struct dc_gw_tls_profile *p)
{
    if (!p)
        return;
    pthread_mutex_destroy(&p->mutex);
    json_decref(p->spec);
    free(p);
}

/* --- Connections --- */

/* OpenSSL calls this before choosing the version and cipher, even for resumed sessions. */
static int on_client_hello(SSL *ssl, int *alert, void *arg)
{
    struct dc_gw_tls_profile *p = arg;
    const struct tls_limits *l = &p->limits;

    pthread_mutex_lock(&p->mutex);
    bool is_set = (!l->only_tls13 || SSL_set_min_proto_version(ssl, TLS1_3_VERSION) == 1) &&
                  (!l->tls12[0] || SSL_set_cipher_list(ssl, l->tls12) == 1) &&
                  (!l->tls13[0] || SSL_set_ciphersuites(ssl, l->tls13) == 1);
    pthread_mutex_unlock(&p->mutex);
    if (is_set)
        return SSL_CLIENT_HELLO_SUCCESS;
    *alert = SSL_AD_INTERNAL_ERROR;
    return SSL_CLIENT_HELLO_ERROR;
}

void dc_gw_tls_profile_attach(struct dc_gw_tls_profile *p, void *ssl_ctx)
{
    SSL_CTX_set_client_hello_cb(ssl_ctx, on_client_hello, p);
}

/* --- Profiles --- */

/*
 * Finds a cipher by its exact OpenSSL or IANA name, so expressions such as ALL do not match.
 * Returns NULL if it is unavailable.
 */
static const SSL_CIPHER *find_cipher(const SSL_CTX *ctx, const char *name)
{
    const STACK_OF(SSL_CIPHER) *offered = SSL_CTX_get_ciphers(ctx);

    for (int i = 0; i < sk_SSL_CIPHER_num(offered); i++) {
        const SSL_CIPHER *cipher = sk_SSL_CIPHER_value(offered, i);
        const char *standard = SSL_CIPHER_standard_name(cipher);

        if (strcmp(SSL_CIPHER_get_name(cipher), name) == 0 ||
            (standard && strcmp(standard, name) == 0))
            return cipher;
    }
    return NULL;
}

static void add_cipher(struct tls_limits *l, const SSL_CIPHER *cipher)
{
    /* TLS 1.3 cipher suites specify no key exchange. */
    char *list = SSL_CIPHER_get_kx_nid(cipher) == NID_kx_any ? l->tls13 : l->tls12;
    const char *name = SSL_CIPHER_get_name(cipher);
    size_t len = strlen(list);

    if (len + 1 + strlen(name) < CIPHERS_MAX) /* Only duplicates can overflow the list. */
        (void)snprintf(list + len, CIPHERS_MAX - len, "%s%s", len ? ":" : "", name);
}

static void warn_of_old_versions(void)
{
    dc_log(DC_LOG_WARN, "gateway",
           "tlsSecurityProfile allows versions before TLS 1.2, which the gateway does not "
           "support");
}

static int read_custom(const json_t *custom, struct tls_limits *ret, struct dc_err *err)
{
    const char *version = dc_json_text_or_empty(custom, "minTLSVersion");
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());
    const json_t *ciphers = json_object_get(custom, "ciphers"), *name;
    size_t i;

    if (!ctx) {
        ERR_clear_error();
        return dc_fail(err, DC_INTERNAL, 0, "OpenSSL cannot create a TLS context");
    }
    json_array_foreach (ciphers, i, name) {
        const char *text = json_is_string(name) ? json_string_value(name) : "";
        const SSL_CIPHER *cipher = find_cipher(ctx, text);

        if (cipher)
            add_cipher(ret, cipher);
        else
            dc_log(DC_LOG_WARN, "gateway",
                   "tlsSecurityProfile lists a cipher that the gateway does not support",
                   {"cipher", text});
    }
    SSL_CTX_free(ctx);
    if (strcmp(version, "VersionTLS10") == 0 || strcmp(version, "VersionTLS11") == 0)
        warn_of_old_versions();
    ret->only_tls13 = strcmp(version, "VersionTLS13") == 0 || !ret->tls12[0];
    return 0;
}

static int read_limits(const json_t *spec, struct tls_limits *ret, struct dc_err *err)
{
    const char *type = dc_json_text_or_empty(spec, "type");
    const json_t *custom = json_object_get(spec, "custom");

    if (json_is_object(custom)) /* As in CDI, `custom` overrides `type`. */
        return read_custom(custom, ret, err);
    if (strcmp(type, "Modern") == 0)
        ret->only_tls13 = true;
    else if (strcmp(type, "Intermediate") == 0)
        memcpy(ret->tls12, INTERMEDIATE, sizeof INTERMEDIATE);
    else if (strcmp(type, "Old") == 0)
        warn_of_old_versions();
    else if (type[0])
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "tlsSecurityProfile has the type %s; expected Old, Intermediate, Modern, "
            "or Custom with the field custom",
            type);
    return 0;
}

int dc_gw_tls_profile_set(struct dc_gw_tls_profile *p, const json_t *spec, struct dc_err *err)
{
    struct tls_limits limits = {0};

    if (spec ? json_equal(spec, p->spec) : !p->spec)
        return 0;
    if (read_limits(spec, &limits, err) != 0)
        return -1;
    pthread_mutex_lock(&p->mutex);
    p->limits = limits;
    pthread_mutex_unlock(&p->mutex);
    json_decref(p->spec);
    p->spec = json_deep_copy(spec);
    dc_log(DC_LOG_INFO, "gateway", "the TLS profile has changed",
           {"type", dc_json_text_or_empty(spec, "type")},
           {"oldest", limits.only_tls13 ? "TLS 1.3" : "TLS 1.2"});
    return 0;
}
