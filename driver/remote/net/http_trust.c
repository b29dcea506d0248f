// SPDX-License-Identifier: Apache-2.0
/*
 * net/http_trust.c - shares one CA store between all connections of a source.
 *
 * libcurl parses the CAs again for each connection, which takes 1.5 MiB and about 50 ms for the
 * system bundle. Its own cache only works with a file, which a sandboxed process cannot open.
 *
 * A request that uses the shared store passes no CAs to libcurl. Each pool has only one such
 * store, so libcurl never reuses a connection for a request that trusts different CAs.
 */
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <string.h>

#include "base/crypto/pem.h"
#include "base/system/sandbox_broker.h"
#include "net/ca_bundle.h"
#include "net/http_internal.h"

bool http_has_openssl(void)
{
    const curl_version_info_data *info = curl_version_info(CURLVERSION_NOW);

    return info->ssl_version && strncmp(info->ssl_version, "OpenSSL/", strlen("OpenSSL/")) == 0;
}

bool http_trust_add(X509_STORE *store, const char *pem)
{
    DC_AUTO(dc_bio_free_at) BIO *text = pem ? BIO_new_mem_buf(pem, -1) : NULL;
    STACK_OF(X509_INFO) *all = text ? PEM_X509_INFO_read_bio(text, NULL, NULL, NULL) : NULL;
    int added = 0;

    for (int i = 0; i < sk_X509_INFO_num(all); i++) {
        X509 *ca = sk_X509_INFO_value(all, i)->x509;

        added += ca && X509_STORE_add_cert(store, ca) == 1;
    }
    sk_X509_INFO_pop_free(all, X509_INFO_free);
    ERR_clear_error();
    return added > 0;
}

static bool add_system_cas(X509_STORE *store)
{
    const curl_version_info_data *curl = curl_version_info(CURLVERSION_NOW);

    if (dc_broker())
        return http_trust_add(store, dc_broker()->get_default_cas(true));
    const bool added =
        X509_STORE_load_locations(store, dc_ca_bundle_find(curl->cainfo), curl->capath) == 1;
    ERR_clear_error();
    return added;
}

/* Returns NULL on failure. The CAs are then passed to libcurl, which reports the problem. */
static X509_STORE *make_store(const struct dc_http *http)
{
    X509_STORE *store = X509_STORE_new();

    /* Like libcurl, accept a listed intermediate CA as a trust anchor. */
    if (store && X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
        (http->trust.pem ? http_trust_add(store, http->trust.pem) : add_system_cas(store)) &&
        (!http->proxy_ca || http_trust_add(store, http->proxy_ca)))
        return store;
    X509_STORE_free(store);
    return NULL;
}

bool http_trust_is_shared(struct dc_http *http, const struct dc_http_spec *spec)
{
    struct http_trust *t = &http->trust;

    if (t->state == TRUST_OF_CURL || spec->insecure || spec->ca_file)
        return false;
    if (t->state == TRUST_UNCHOSEN) {
        t->pem = spec->ca_pem ? strdup(spec->ca_pem) : NULL;
        t->state = spec->ca_pem && !t->pem ? TRUST_OF_CURL : TRUST_SHARED;
    }
    return t->pem && spec->ca_pem ? strcmp(t->pem, spec->ca_pem) == 0 : t->pem == spec->ca_pem;
}

bool http_trust_open(struct dc_http *http)
{
    struct http_trust *t = &http->trust;

    if (t->state == TRUST_SHARED && !t->store)
        t->store = make_store(http);
    if (!t->store)
        t->state = TRUST_OF_CURL;
    return t->store;
}

/*
 * The store is not shared if a proxy uses TLS. libcurl's callback does not distinguish proxy
 * from server connections, and their CAs may differ.
 */
void http_trust_enable_sharing(struct dc_http *http)
{
    if (!http->used && http_has_openssl() && !dc_proxy_has_tls(&http->proxies.http) &&
        !dc_proxy_has_tls(&http->proxies.https))
        http->trust.state = TRUST_UNCHOSEN;
}

void http_trust_done(struct dc_http *http)
{
    X509_STORE_free(http->trust.store);
    free(http->trust.pem);
}
