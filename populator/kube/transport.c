// SPDX-License-Identifier: Apache-2.0
/* kube/transport.c - one HTTP request to the API server. */
#include "kube/transport.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/buf.h"
#include "base/time/backoff.h"
#include "decant/cleanup.h"
#include "kube/plugin.h"

#define HEADERS_MAX 12

int dc_kube_transport_init(struct dc_kube_transport *t, struct dc_loop *loop,
                           const struct dc_kube_config *config, const char *name,
                           struct dc_err *err)
{
    *t = (struct dc_kube_transport){.loop = loop, .config = config};
    t->user_agent = dc_asprintf("User-Agent: %s/%s", name, DECANT_VERSION);
    if (!t->user_agent)
        return dc_fail(err, DC_NO_MEMORY, 0, "Kubernetes client");
    if (dc_kube_token_init(&t->token, config->token_file, config->token, err) != 0)
        return -1;
    return dc_http_new(loop, &t->http, err);
}

void dc_kube_transport_done(struct dc_kube_transport *t)
{
    dc_http_free(t->http);
    dc_kube_token_done(&t->token);
    free(t->user_agent);
    *t = (struct dc_kube_transport){0};
}

int dc_kube_transport_send(struct dc_kube_transport *t, const struct dc_kube_send *send,
                           const struct dc_http_events *events, struct dc_http_req **ret,
                           struct dc_err *err)
{
    const struct dc_kube_config *c = t->config;
    dc_autofree char *url = dc_asprintf("%s%s", c->server, send->path);
    dc_autofree char *type =
        send->content_type ? dc_asprintf("Content-Type: %s", send->content_type) : NULL;
    const char *headers[HEADERS_MAX] = {t->user_agent, send->accept, type};
    size_t n = type ? 3 : 2;

    for (size_t i = 0; send->upgrade && send->upgrade[i]; i++) {
        assert(n + 1 < HEADERS_MAX);
        headers[n++] = send->upgrade[i];
    }

    if (!url || (send->content_type && !type))
        return dc_fail(err, DC_NO_MEMORY, 0, "request to the API server");
    if (dc_kube_token_refresh(&t->token, err) != 0 || dc_kube_plugin_refresh(c, err) != 0)
        return -1;
    const struct dc_kube_config *own = dc_kube_plugin_credentials(c);

    struct dc_http_spec spec = {
        .method = send->method,
        .url = url,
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
        .large_body = send->upgrade != NULL, /* HTTP/1.1, on a connection of its own */
    };
    return dc_http_start(t->http, &spec, events, ret, err);
}

uint64_t dc_kube_wait_ms(unsigned attempt)
{
    static const struct dc_backoff backoff = {.base_ms = 100, .cap_ms = 5000};

    return dc_backoff_ms(&backoff, attempt, arc4random());
}
