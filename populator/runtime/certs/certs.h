// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/certs/certs.h - maintains the TLS certificates of the controller, agents and gateway.
 *
 * The leader keeps these Secrets up to date, as cert_rotation.h decides, and loads the
 * controller's identity from them:
 *
 *     decant-ca              the CA: tls.crt, tls.key, next.crt, next.key, previous.crt
 *     decant-controller-tls  the controller's ca.crt, tls.crt and tls.key
 *     decant-node-tls        the same for Decant's own agents, which mount it
 *     decant-gateway-tls     the same for decant-gateway's calls to agents
 *     decant-upload-tls      the certificate that the gateway presents to users
 *     decant-metrics-tls     with --https: the controller's certificate for scrapers
 *
 * Each round reads them all, writes them one by one with a resourceVersion precondition until
 * no step is due, and wipes the keys. The next round starts when a Secret changes or a step is
 * due.
 *
 * A Secret without our label was supplied by an administrator, and is used but never written.
 * Failures are logged and retried, while the existing certificates stay in use.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"
#include "kube/client.h"
#include "net/loop.h"
#include "rpc/rpc_client.h"
#include "runtime/certs/cert_rotation.h"

#define DC_CA_SECRET "decant-ca"

struct dc_certs;

struct dc_certs_spec {
    struct dc_loop *loop;
    struct dc_kube *kube;
    const char *ns; /* Namespace of the Secrets; borrowed. */
    struct dc_lifetimes lifetimes;
    bool watches; /* If false, poll the Secrets every minute instead of watching them. */
    /*
     * Subject alternative names ("DNS:...") of the gateway's public certificate; borrowed, or
     * NULL.
     */
    const char *public_names;
    bool serves_metrics;              /* Also maintain decant-metrics-tls. */
    struct dc_rpc_identity *identity; /* Receives the controller's certificate and key. */
    /*
     * Optional. Called once, when the identity has been loaded or the failure has been logged.
     */
    void (*settled)(void *arg);
    /* Optional. Called when the result of dc_certs_get_public_ca() may have changed. */
    void (*on_public_ca)(void *arg, const char *ca);
    void *arg;
};

struct dc_certs *dc_certs_new(const struct dc_certs_spec *spec);
/* Start maintaining the Secrets. Call when this controller becomes the leader. */
void dc_certs_start_rotation(struct dc_certs *certs);
bool dc_certs_settled(const struct dc_certs *certs);
/*
 * Get the controller's PEM certificate and key, which are valid until the event loop runs
 * again. Returns false if they are not available yet.
 */
bool dc_certs_get_identity(const struct dc_certs *certs, const char **ret_crt,
                           const char **ret_key);
/*
 * Return the PEM CA bundle of decant-upload-tls, or NULL if that Secret is not ours or not
 * available yet.
 */
const char *dc_certs_get_public_ca(const struct dc_certs *certs);
/* Return dc_rotation_generic_name_until_s() for Decant's own agents. */
int64_t dc_certs_get_generic_name_end_s(const struct dc_certs *certs);
/*
 * Numbers of unhealthy certificates. An expiring one has less than a sixth of its lifetime
 * left, so its renewal is overdue.
 */
struct dc_cert_counts {
    unsigned invalid, expiring;
};
struct dc_cert_counts dc_certs_count_unhealthy(const struct dc_certs *certs);
/* Stop maintaining the Secrets, and free `certs`, which may be NULL. */
void dc_certs_free(struct dc_certs *certs);
