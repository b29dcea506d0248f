// SPDX-License-Identifier: Apache-2.0
/* net/tls_end.c - see tls_end.h. */
#include "net/tls_end.h"

#include <openssl/ssl.h>
#include <string.h>

/* OpenSSL's, of each connection. An address may be used again, after a new handshake. */
static void on_tls(const SSL *ssl, int where, int alert)
{
    struct dc_http *http = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));

    if (where == SSL_CB_READ_ALERT && (alert & 0xff) == SSL_AD_CLOSE_NOTIFY)
        http->closed_tls = ssl;
    else if (where == SSL_CB_HANDSHAKE_START && http->closed_tls == ssl)
        http->closed_tls = NULL;
}

static CURLcode on_context(CURL *easy, void *context, void *http)
{
    (void)easy;
    SSL_CTX_set_app_data((SSL_CTX *)context, http);
    SSL_CTX_set_info_callback(context, on_tls);
    return CURLE_OK;
}

/* libcurl may be built with another library, whose connections are not watched. */
static bool has_openssl(void)
{
    const curl_version_info_data *info = curl_version_info(CURLVERSION_NOW);

    return info->ssl_version && strncmp(info->ssl_version, "OpenSSL/", strlen("OpenSSL/")) == 0;
}

CURLcode http_watch_tls_end(struct dc_http_req *req)
{
    CURLcode rc;

    if (!has_openssl())
        return CURLE_OK;
    rc = curl_easy_setopt(req->easy, CURLOPT_SSL_CTX_DATA, req->http);
    return rc == CURLE_OK ? curl_easy_setopt(req->easy, CURLOPT_SSL_CTX_FUNCTION, on_context)
                          : rc;
}

void http_note_tls(struct dc_http_req *req)
{
    const struct curl_tlssessioninfo *session = NULL;
    int status = req->head.say.status;

    req->tls = NULL;
    if (req->only_head || status == 204 || status == 304)
        return; /* they have no body: RFC 9112 section 6.3 */
    if (req->head.ends_with_connection &&
        curl_easy_getinfo(req->easy, CURLINFO_TLS_SSL_PTR, &session) == CURLE_OK && session &&
        session->backend == CURLSSLBACKEND_OPENSSL)
        req->tls = session->internals;
}

bool http_is_cut(const struct dc_http_req *req)
{
    return req->tls && req->tls != req->http->closed_tls;
}
