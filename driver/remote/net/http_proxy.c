// SPDX-License-Identifier: Apache-2.0
/*
 * net/http_proxy.c - requests through a proxy.
 *
 * If an address policy is set, curl first resolves the host without opening a socket. The
 * request is then either refused or sent through the proxy.
 *
 * The proxy resolves the name again and may get a different address, so it must enforce its own
 * restrictions. The local check only stops URLs that plainly point to a denied address.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/pem.h"
#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "net/http_internal.h"

enum {
    /* Keep this short, because nodes behind a proxy often cannot resolve external names. */
    LOOKUP_MS = 3000,
    CHECK_CACHE_S = 60, /* How long a successful check is cached. Matches curl's DNS cache. */
};

static struct http_checked_origin *find_checked_origin(struct dc_http *http, const char *origin)
{
    for (size_t i = 0; i < DC_LEN(http->checked_origins); i++) {
        struct http_checked_origin *l = &http->checked_origins[i];

        if (l->until_ns > dc_clock_ns() && strcmp(l->host, origin) == 0)
            return l;
    }
    return NULL;
}

static void remember_origin(struct dc_http *http, const char *origin)
{
    struct http_checked_origin *l =
        &http->checked_origins[http->next_checked_origin++ % DC_LEN(http->checked_origins)];

    if (strlen(origin) >= sizeof l->host)
        return; /* Too long to cache, so it is checked every time. */
    memcpy(l->host, origin, strlen(origin) + 1);
    l->until_ns = dc_clock_ns() + CHECK_CACHE_S * DC_NS_PER_S;
}

static int set_proxy_options(struct dc_http_req *req, struct dc_err *err)
{
    const struct dc_proxy *proxy = req->resolve_only ? NULL : req->proxy;
    const struct {
        CURLoption option;
        const char *value;
    } texts[] = {
        /* "" also disables proxies from the environment. */
        {CURLOPT_PROXY, proxy ? proxy->url : ""},
        {CURLOPT_NOPROXY, ""},
        {CURLOPT_PROXYUSERNAME, proxy ? proxy->user : NULL},
        {CURLOPT_PROXYPASSWORD, proxy ? proxy->password : NULL},
    };
    CURLcode rc = curl_easy_setopt(req->easy, CURLOPT_FRESH_CONNECT, (long)req->resolve_only);

    if (rc == CURLE_OK)
        rc = curl_easy_setopt(req->easy, CURLOPT_CONNECTTIMEOUT_MS,
                              req->resolve_only ? (long)LOOKUP_MS : req->connect_timeout_ms);
    for (size_t i = 0; rc == CURLE_OK && i < DC_LEN(texts); i++)
        rc = curl_easy_setopt(req->easy, texts[i].option, texts[i].value);
    return rc == CURLE_OK ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "http request");
}

static int take_proxy_ca(struct dc_http *http, const char *pem, struct dc_err *err)
{
    if (!pem || !pem[0] || http->proxy_ca)
        return 0;
    DC_AUTO(dc_x509_free_at) X509 *first = dc_pem_read_cert(pem);
    if (!first)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the proxy's CA contains no certificate; expected PEM");
    http->proxy_ca = strdup(pem);
    return http->proxy_ca ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "the proxy's CA");
}

int dc_http_apply_network_settings(struct dc_http *http, const struct dc_source_spec *spec,
                                   struct dc_err *err)
{
    if (dc_http_restrict_addresses(http, spec, err) != 0 ||
        take_proxy_ca(http, spec->proxy_ca_pem, err) != 0 ||
        (!http->proxies_read && dc_proxies_from_spec(spec, &http->proxies, err) != 0))
        return -1;
    http->proxies_read = true;
    http_trust_enable_sharing(http);
    (void)snprintf(http->service_namespace, sizeof http->service_namespace, "%s",
                   spec->service_namespace ? spec->service_namespace : "");
    return 0;
}

int http_proxy_setup(struct dc_http_req *req, struct dc_err *err)
{
    struct dc_http *http = req->http;

    if (req->proxied && !http->proxies_read) {
        if (dc_proxies_read(&http->proxies, err) != 0)
            return -1;
        http->proxies_read = true;
    }
    req->proxy =
        req->proxied && !req->to_service ? dc_proxies_find(&http->proxies, &req->url) : NULL;
    req->resolve_only = req->proxy && dc_addresses_has_deny_rules(http->addresses) &&
                        !find_checked_origin(http, req->url.origin);
    return set_proxy_options(req, err);
}

int http_proxy_finish_lookup(struct dc_http_req *req, struct dc_err *err)
{
    if (http_limits_refused(req, err))
        return -1;
    remember_origin(req->http, req->url.origin);
    req->resolve_only = false;
    req->detail[0] = '\0';
    return set_proxy_options(req, err);
}

bool http_proxy_denies_access(const struct dc_http_req *req)
{
    /* Through a CONNECT or SOCKS tunnel, every response is the server's. */
    return req->head.parsed.status == DC_HTTP_PROXY_DENIED && req->proxy && !req->url.https &&
           strncasecmp(req->proxy->url, "http", 4) == 0;
}

void http_proxy_failed(struct dc_http_req *req, CURLcode rc, struct dc_err *err)
{
    const char *what = req->detail[0] ? req->detail : curl_easy_strerror(rc);
    long code = 0, asked = 0;

    curl_easy_getinfo(req->easy, CURLINFO_HTTP_CONNECTCODE, &code);
    curl_easy_getinfo(req->easy, CURLINFO_REQUEST_SIZE, &asked);
    if (http_proxy_denies_access(req)) {
        code = DC_HTTP_PROXY_DENIED;
        /* As after a failed CONNECT, report no status, since the server itself sent none. */
        http_head_done(&req->head);
    }
    if (code == DC_HTTP_PROXY_DENIED)
        (void)dc_fail_http(
            err, DC_DENIED, (int)code,
            "%s: the proxy %s %s (407); set the proxy's user and password in %s, as "
            "http://USER:PASSWORD@HOST:PORT",
            req->url.name, req->proxy->url,
            req->proxy->user ? "rejects the credentials" : "requires credentials",
            req->url.https ? "https_proxy" : "http_proxy");
    else if (code >= 400)
        (void)dc_fail_http(
            err, code < 500 ? DC_DENIED : DC_REMOTE, (int)code,
            "%s: the proxy %s answers %ld; allow this host on the proxy, or add it to no_proxy",
            req->url.name, req->proxy->url, code);
    else if (code == 0 && asked == 0)
        (void)dc_fail(
            err, DC_REMOTE, 0,
            "%s: the proxy %s cannot be reached: %s; check http_proxy, https_proxy and "
            "no_proxy",
            req->url.name, req->proxy->url, what);
}
