// SPDX-License-Identifier: Apache-2.0
/* kube/transport.c - one HTTP request to the API server. */
#include "kube/transport.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "base/time/backoff.h"
#include "decant/cleanup.h"
#include "kube/credential_refresh.h"
#include "net/proxy.h"

#define HEADERS_MAX 13
/*
 * Close a connection whose peer has been dead this long. Request timeouts do not close the
 * shared connection.
 */
#define DEAD_SERVER_S 30

/*
 * Apply tls-server-name. As in client-go, it affects only TLS, not the address or the Host
 * header.
 */
static int apply_tls_server_name(struct dc_kube_transport *t, struct dc_err *err)
{
    const char *name = t->config->server_name, *server = t->config->server;
    DC_AUTO(dc_url_done) struct dc_url url = {0};

    if (dc_url_parse(server, &url, err) != 0)
        return dc_wrap(err, "server");
    if (!url.https)
        return 0;
    const char *host = url.text + strlen("https://"), *path = strchrnul(host, '/');

    t->named_server = dc_xasprintf(strchr(name, ':') ? "https://[%s]%.*s" : "https://%s%.*s",
                                   name, (int)strlen(path) - (strcmp(path, "/") == 0), path);
    t->connect_to = dc_xstrdup(url.origin + strlen("https://"));
    t->host = dc_xasprintf("Host: %.*s", (int)(path - host), host);
    return 0;
}

/*
 * Choose the proxy as Go's net/http does: one from the environment is not used for localhost,
 * and a SOCKS proxy resolves host names itself.
 */
static int choose_proxy(struct dc_kube_transport *t, struct dc_err *err)
{
    DC_AUTO(dc_proxies_done) struct dc_proxies proxies = {0};
    DC_AUTO(dc_url_done) struct dc_url url = {0};
    struct dc_source_spec route = {.no_proxy = "localhost,127.0.0.0/8,::1"};
    const char *proxy = t->config->proxy;

    if (proxy) {
        DC_AUTO(dc_secret_free)
        char *socks = strncmp(proxy, "socks5:", strlen("socks5:")) == 0
                          ? dc_xasprintf("socks5h:%s", proxy + strlen("socks5:"))
                          : NULL;

        route = (struct dc_source_spec){.http_proxy = socks ? socks : proxy};
        route.https_proxy = route.http_proxy;
        t->proxied = true;
        return dc_http_apply_network_settings(t->http, &route, err) == 0
                   ? 0
                   : dc_wrap(err, "proxy-url");
    }
    /* Match against the server's real host, since request URLs may use tls-server-name. */
    if (dc_url_parse(t->config->server, &url, err) != 0 ||
        dc_proxies_from_spec(&route, &proxies, err) != 0)
        return -1;
    t->proxied = dc_proxies_find(&proxies, &url);
    return 0;
}

int dc_kube_transport_init(struct dc_kube_transport *t, struct dc_loop *loop,
                           const struct dc_kube_config *config, const char *name,
                           struct dc_err *err)
{
    *t = (struct dc_kube_transport){.loop = loop, .config = config};
    t->user_agent = dc_xasprintf("User-Agent: %s/%s", name, DECANT_VERSION);
    dc_kube_token_init(&t->token, config->token_file, config->token);
    if (dc_http_new(loop, &t->http, err) != 0 ||
        (config->server_name && apply_tls_server_name(t, err) != 0))
        return -1;
    return config->proxy || config->use_proxy_env ? choose_proxy(t, err) : 0;
}

void dc_kube_transport_done(struct dc_kube_transport *t)
{
    dc_http_free(t->http);
    dc_kube_token_done(&t->token);
    free(t->user_agent);
    free(t->named_server);
    free(t->connect_to);
    free(t->host);
    *t = (struct dc_kube_transport){0};
}

int dc_kube_transport_send(struct dc_kube_transport *t, const struct dc_kube_send *send,
                           const struct dc_http_events *events, struct dc_http_req **ret,
                           struct dc_err *err)
{
    const struct dc_kube_config *c = t->config;
    dc_autofree char *url =
        dc_xasprintf("%s%s", t->named_server ? t->named_server : c->server, send->path);
    dc_autofree char *type =
        send->content_type ? dc_xasprintf("Content-Type: %s", send->content_type) : NULL;
    const char *headers[HEADERS_MAX] = {t->user_agent, send->accept, type};
    size_t n = type ? 3 : 2;

    if (t->host)
        headers[n++] = t->host;
    for (size_t i = 0; send->upgrade && send->upgrade[i]; i++) {
        assert(n + 1 < HEADERS_MAX);
        headers[n++] = send->upgrade[i];
    }

    if (dc_kube_token_refresh(&t->token, err) != 0 || dc_kube_plugin_refresh(c, err) != 0)
        return -1;
    const struct dc_kube_config *own = dc_kube_plugin_credentials(c);

    struct dc_http_spec spec = {
        .method = send->method,
        .url = url,
        .connect_to = t->connect_to,
        .use_proxy_env = t->proxied,
        .headers = headers,
        .body = send->body,
        .body_len = send->body ? strlen(send->body) : 0,
        .bearer = c->plugin ? own->token : t->token.text,
        .ca_file = c->ca_file,
        .ca_pem = c->ca_pem,
        .cert_file = c->cert_file,
        .key_file = c->key_file,
        .cert_pem = own->cert_pem,
        .key_pem = own->key_pem,
        .insecure = c->insecure,
        .total_timeout_ms = send->total_timeout_ms,
        .dead_peer_s = DEAD_SERVER_S,
        /* An upgrade needs HTTP/1.1 and its own connection. */
        .large_body = send->upgrade != NULL,
    };
    return dc_http_start(t->http, &spec, events, ret, err);
}

uint64_t dc_kube_backoff_ms(unsigned attempt)
{
    static const struct dc_backoff backoff = {.base_ms = 100, .cap_ms = 5000};

    return dc_backoff_ms(&backoff, attempt, arc4random());
}
