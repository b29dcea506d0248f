// SPDX-License-Identifier: Apache-2.0
/* rpc/creds.c - loads TLS certificates from a directory, and reloads them when they change. */
#include <errno.h>
#include <openssl/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/crypto/pem.h"
#include "base/num.h"
#include "base/system/small_file.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "rpc/tls.h"

#define PEM_MAX (64u << 10) /* Enough for about 40 certificates. */

static const char *const file_names[] = {"ca.crt", "tls.crt", "tls.key"};

void dc_rpc_pems_done(struct dc_rpc_pems *p)
{
    dc_secret_free(&p->text[2]);
    for (size_t i = 0; i < DC_LEN(p->text); i++)
        free(p->text[i]);
}

/*
 * Returns an FNV-1a hash of the three files' inodes, sizes and mtimes. Updating a Secret swaps
 * a symbolic link, which changes the inodes.
 */
static uint64_t hash_cert_file_stats(const char *dir)
{
    uint64_t stamp = 14695981039346656037ull;

    for (size_t i = 0; i < DC_LEN(file_names); i++) {
        dc_autofree char *path = dc_asprintf("%s/%s", dir, file_names[i]);
        struct stat st = {0};

        /* A missing file hashes as zeros. Loading it reports the error. */
        if (path)
            (void)stat(path, &st);
        uint64_t parts[] = {st.st_ino, (uint64_t)st.st_size, (uint64_t)st.st_mtim.tv_sec,
                            (uint64_t)st.st_mtim.tv_nsec};
        for (size_t k = 0; k < DC_LEN(parts); k++)
            stamp = (stamp ^ parts[k]) * 1099511628211ull;
    }
    return stamp;
}

uint64_t dc_rpc_tls_stamp(const struct dc_rpc_tls *tls)
{
    if (tls->ca_pem)
        return 0;
    return tls->identity ? dc_rpc_identity_stamp(tls->identity)
                         : hash_cert_file_stats(tls->dir);
}

static int read_pem(const char *dir, const char *name, char **ret, struct dc_err *err)
{
    if (dc_small_file_read_text(dir, name, PEM_MAX, ret, err) != 0)
        return dc_wrap(err, "the TLS directory needs ca.crt, tls.crt and tls.key");
    return 0;
}

/*
 * Warns if the server's certificate is unusable. It is still served: the next rotation may fix
 * it, and clients report why they reject it.
 */
static void warn_if_cert_unusable(const char *dir, const struct dc_rpc_pems *p)
{
    char why[DC_RPC_DIAGNOSIS_MAX];

    if (dc_rpc_diagnose_own_cert(p, true, why))
        dc_log(DC_LOG_WARN, "proto", "clients refuse this server's certificate", {"dir", dir},
               {"why", why});
}

/*
 * Detects a half-finished rotation, which would otherwise fail every handshake with an obscure
 * error.
 */
int dc_rpc_pems_check(const char *where, const struct dc_rpc_pems *p, struct dc_err *err)
{
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(p->text[1]);
    DC_AUTO(dc_pkey_free_at) EVP_PKEY *k = dc_pem_read_key(p->text[2]);

    if (!x || !k)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s/%s contains no PEM %s", where,
                       x ? "tls.key" : "tls.crt", x ? "private key" : "certificate");
    if (X509_check_private_key(x, k) != 1)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s/tls.key does not match tls.crt", where);
    return 0;
}

static int load_files(const char *dir, struct dc_rpc_pems *ret, struct dc_err *err)
{
    DC_AUTO(dc_rpc_pems_done) struct dc_rpc_pems p = {.stamp = hash_cert_file_stats(dir)};

    for (size_t i = 0; i < DC_LEN(file_names); i++)
        if (read_pem(dir, file_names[i], &p.text[i], err) != 0)
            return -1;
    if (dc_rpc_pems_check(dir, &p, err) != 0)
        return -1;
    *ret = p;
    p = (struct dc_rpc_pems){0};
    return 0;
}

int dc_rpc_pems_load(const struct dc_rpc_tls *tls, struct dc_rpc_pems *ret, struct dc_err *err)
{
    return tls->identity ? dc_rpc_identity_pems(tls->identity, ret, err)
                         : load_files(tls->dir, ret, err);
}

int dc_rpc_client_creds(const struct dc_rpc_tls *tls, grpc_channel_credentials **ret,
                        struct dc_err *err)
{
    DC_AUTO(dc_rpc_pems_done) struct dc_rpc_pems p = {0};

    if (!tls->ca_pem && dc_rpc_pems_load(tls, &p, err) != 0)
        return -1;
    grpc_ssl_pem_key_cert_pair pair = {p.text[2], p.text[1]};
    *ret = tls->ca_pem ? grpc_ssl_credentials_create_ex(tls->ca_pem, NULL, NULL, NULL)
                       : grpc_ssl_credentials_create_ex(p.text[0], &pair, NULL, NULL);
    return *ret ? 0 : dc_fail(err, DC_INTERNAL, 0, "TLS credentials of a client");
}

struct dc_rpc_server_tls {
    char *dir;
    /* Identifies the loaded files. gRPC serialises the callbacks that use it. */
    uint64_t stamp;
};

int dc_rpc_server_tls_new(const char *dir, struct dc_rpc_server_tls **ret, struct dc_err *err)
{
    DC_AUTO(dc_rpc_pems_done) struct dc_rpc_pems probe = {0};

    if (load_files(dir, &probe, err) != 0)
        return -1;
    dc_autofree struct dc_rpc_server_tls *tls = calloc(1, sizeof *tls);
    dc_autofree char *copy = strdup(dir);
    if (!tls || !copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "TLS of %s", dir);
    tls->dir = dc_steal(copy);
    *ret = dc_steal(tls);
    return 0;
}

void dc_rpc_server_tls_free(struct dc_rpc_server_tls *tls)
{
    if (!tls)
        return;
    free(tls->dir);
    free(tls);
}

/* Called by gRPC before each handshake. */
static grpc_ssl_certificate_config_reload_status reload_certificates(
    void *arg, grpc_ssl_server_certificate_config **ret)
{
    struct dc_rpc_server_tls *tls = arg;
    DC_AUTO(dc_rpc_pems_done) struct dc_rpc_pems p = {0};
    struct dc_err err = {0};
    uint64_t stamp = hash_cert_file_stats(tls->dir);

    if (stamp == tls->stamp)
        return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    if (load_files(tls->dir, &p, &err) != 0) {
        /* Log here, because there is no call yet to return the error to. */
        dc_log_err(DC_LOG_WARN, "proto", "ignoring changed certificates, keeping the old ones",
                   &err, NULL);
        return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_FAIL;
    }
    grpc_ssl_pem_key_cert_pair pair = {p.text[2], p.text[1]};
    *ret = grpc_ssl_server_certificate_config_create(p.text[0], &pair, 1);
    tls->stamp = p.stamp;
    warn_if_cert_unusable(tls->dir, &p);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
}

int dc_rpc_server_tls_creds(struct dc_rpc_server_tls *tls, grpc_server_credentials **ret,
                            struct dc_err *err)
{
    grpc_ssl_server_credentials_options *options =
        grpc_ssl_server_credentials_create_options_using_config_fetcher(
            GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY, reload_certificates,
            tls);

    /* gRPC takes ownership of `options`. */
    *ret = grpc_ssl_server_credentials_create_with_options(options);
    return *ret ? 0 : dc_fail(err, DC_INTERNAL, 0, "TLS credentials of %s", tls->dir);
}

int dc_rpc_peer_check(grpc_call *call, const char *common_name, bool begins, struct dc_err *err)
{
    size_t len = strlen(common_name);
    grpc_auth_context *auth = grpc_call_auth_context(call);
    int rc = -1;

    if (!auth)
        return dc_fail(err, DC_DENIED, 0, "expected a client with a certificate");
    grpc_auth_property_iterator it =
        grpc_auth_context_find_properties_by_name(auth, GRPC_X509_CN_PROPERTY_NAME);
    const grpc_auth_property *cn = grpc_auth_property_iterator_next(&it);
    if (!cn || !grpc_auth_context_peer_is_authenticated(auth))
        dc_fail(err, DC_DENIED, 0, "the client's certificate has no common name, expected %s",
                common_name);
    else if (cn->value_length < len || (cn->value_length > len && !begins) ||
             memcmp(cn->value, common_name, len) != 0)
        dc_fail(err, DC_DENIED, 0, "the client's certificate is for '%.*s', expected '%s'",
                (int)DC_MIN(cn->value_length, 64), cn->value, common_name);
    else
        rc = 0;
    grpc_auth_context_release(auth);
    return rc;
}
