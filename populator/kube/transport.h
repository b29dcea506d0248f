// SPDX-License-Identifier: Apache-2.0
/*
 * kube/transport.h - sends an HTTP request to the API server, with TLS settings and
 * credentials. Internal to kube/.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "kube/config.h"
#include "kube/token.h"
#include "net/http.h"
#include "net/loop.h"

struct dc_kube;

struct dc_kube_transport {
    struct dc_loop *loop;                /* Borrowed. */
    const struct dc_kube_config *config; /* Borrowed. */
    struct dc_http *http;
    struct dc_kube_token token;
    char *user_agent; /* A complete header line. */
    /*
     * Set only with tls-server-name: the URL with that name as its host, the real address to
     * connect to, and the Host header.
     */
    char *named_server, *connect_to, *host;
    bool proxied;
};

int dc_kube_transport_init(struct dc_kube_transport *t, struct dc_loop *loop,
                           const struct dc_kube_config *config, const char *name,
                           struct dc_err *err);
/* Free the transport, and cancel pending requests without callbacks. */
void dc_kube_transport_done(struct dc_kube_transport *t);

#define DC_KUBE_ACCEPT "Accept: application/json"
/*
 * KubeVirt's freeze and unfreeze declare no media type, and return 406 without the wildcard
 * (pkg/virt-api/api.go).
 */
#define DC_KUBE_ACCEPT_ANY "Accept: application/json, */*"
/*
 * Accept headers that request only metadata: the first for an object or a watch, the second for
 * a list.
 */
#define DC_KUBE_ACCEPT_META \
    "Accept: application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
#define DC_KUBE_ACCEPT_META_LIST \
    "Accept: application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"

struct dc_kube_send {
    const char *method;
    const char *path;         /* Starts with '/', and includes the query. */
    const char *accept;       /* A complete Accept header line. */
    const char *content_type; /* NULL if there is no body. */
    const char *body;
    uint32_t total_timeout_ms; /* 0 for no limit. */
    /* NULL-terminated header lines for a protocol upgrade, or NULL. */
    const char *const *upgrade;
};

/* Refresh the credentials, and start the request with dc_http_start(). */
int dc_kube_transport_send(struct dc_kube_transport *t, const struct dc_kube_send *send,
                           const struct dc_http_events *events, struct dc_http_req **ret,
                           struct dc_err *err);

/* Return a client's transport. Defined in kube/client.c. */
struct dc_kube_transport *dc_kube_transport_of(struct dc_kube *kube);

/*
 * Return the backoff before a retry, from 100 ms up to 5 s. A restarting API server is back
 * within seconds.
 */
uint64_t dc_kube_backoff_ms(unsigned attempt);
