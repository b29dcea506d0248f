// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/certs/certs.h - the certificates with which controller, agents and gateway know each
 * other: the leader keeps five Secrets as cert_rotation.h wants them, and gives the controller
 * its own from there.
 *
 *     decant-ca              the authority: tls.crt, tls.key; next.crt, next.key; previous.crt
 *     decant-controller-tls  this program's: ca.crt, tls.crt, tls.key
 *     decant-node-tls        the agents', who mount it: the same three
 *     decant-gateway-tls     decant-gateway's, the same way
 *     decant-upload-tls      what people's clients see of it, where nobody has brought another one
 *
 *     read the five -> what is next -> write one, if it is still what was read -> what is next
 *         -> ... -> nothing: forget the keys, look again when one changes or is due
 *
 * A Secret without our label was brought by somebody: it is used and never written. What fails
 * is told in the log and tried again; certificates that are there stay in use meanwhile.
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
    const char *ns; /* of the Secrets; borrowed */
    struct dc_lifetimes lifetimes;
    bool watches;           /* false: it looks at the Secrets each minute */
    const char *edge_names; /* "DNS:...": of decant-gateway to people; borrowed; NULL: none */
    struct dc_rpc_identity *identity; /* gets this controller's */
    /* Optional. Once: the identity is there, or the log says why it is not. */
    void (*settled)(void *arg);
    /* Optional. dc_certs_edge_ca() may have changed. */
    void (*edge_ca)(void *arg, const char *ca);
    void *arg;
};

int dc_certs_new(const struct dc_certs_spec *spec, struct dc_certs **ret, struct dc_err *err);
/* This controller leads: from now on it reads and writes. */
void dc_certs_lead(struct dc_certs *certs);
bool dc_certs_settled(const struct dc_certs *certs);
/* This controller's, PEM, borrowed until the loop runs again; false: there is none yet. */
bool dc_certs_own(const struct dc_certs *certs, const char **ret_crt, const char **ret_key);
/* Who signs decant-upload-tls, PEM; NULL: not we, or it is not there yet. */
const char *dc_certs_edge_ca(const struct dc_certs *certs);
/* Expiring ones have less than a sixth of their lifetime left, so their renewal is overdue. */
struct dc_cert_counts {
    unsigned invalid, expiring;
};
struct dc_cert_counts dc_certs_count(const struct dc_certs *certs);
void dc_certs_free(struct dc_certs *certs); /* NULL is allowed */
