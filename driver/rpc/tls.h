// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/tls.h - loading TLS credentials (creds.c) and diagnosing handshake failures
 * (tls_diagnosis.c).
 */
#pragma once
#include "rpc/rpc_priv.h"

/* The CA bundle, certificate and private key in PEM format. */
struct dc_rpc_pems {
    char *text[3]; /* Contents of ca.crt, tls.crt and tls.key. */
    uint64_t stamp;
};

int dc_rpc_pems_load(const struct dc_rpc_tls *tls, struct dc_rpc_pems *ret, struct dc_err *err);
/*
 * Fails with DC_BAD_INPUT unless the key matches the certificate. `where` is used in the error
 * message.
 */
int dc_rpc_pems_check(const char *where, const struct dc_rpc_pems *p, struct dc_err *err);
void dc_rpc_pems_done(struct dc_rpc_pems *p);

/* --- client_certificate.c: certificates in memory --- */

uint64_t dc_rpc_identity_stamp(struct dc_rpc_identity *identity);
/* Copies the PEM texts. Fails with DC_UNAVAILABLE if none have been set. */
int dc_rpc_identity_pems(struct dc_rpc_identity *identity, struct dc_rpc_pems *ret,
                         struct dc_err *err);

static inline bool dc_rpc_tls_on(const struct dc_rpc_tls *tls)
{
    return tls && (tls->dir || tls->identity || tls->ca_pem);
}
/* Returns a value that changes whenever the CA bundle, certificate or key does. */
uint64_t dc_rpc_tls_stamp(const struct dc_rpc_tls *tls);
int dc_rpc_client_creds(const struct dc_rpc_tls *tls, grpc_channel_credentials **ret,
                        struct dc_err *err);

struct dc_rpc_server_tls; /* Must outlive the gRPC server. */
int dc_rpc_server_tls_new(const char *dir, struct dc_rpc_server_tls **ret, struct dc_err *err);
int dc_rpc_server_tls_creds(struct dc_rpc_server_tls *tls, grpc_server_credentials **ret,
                            struct dc_err *err);
void dc_rpc_server_tls_free(struct dc_rpc_server_tls *tls);
/*
 * Fails with DC_DENIED unless the peer's verified certificate has this common name. If `begins`
 * is set, a prefix match is enough.
 */
int dc_rpc_peer_check(grpc_call *call, const char *common_name, bool begins,
                      struct dc_err *err);

/* --- tls_diagnosis.c: explains handshake failures, which gRPC does not --- */

#define DC_RPC_DIAGNOSIS_MAX 256

/*
 * Returns true, with a reason, if tls.crt is currently unusable for a server or, if `server` is
 * false, a client.
 */
bool dc_rpc_diagnose_own_cert(const struct dc_rpc_pems *pems, bool server,
                              char ret_why[static DC_RPC_DIAGNOSIS_MAX]);
/*
 * Tries a handshake with `target` ("IP:PORT") for up to a second. Returns true, with a reason,
 * if it finds a certificate problem. Returns false if it finds none or cannot connect.
 */
bool dc_rpc_diagnose_handshake(const struct dc_rpc_tls *tls, const char *target,
                               char ret_why[static DC_RPC_DIAGNOSIS_MAX]);
