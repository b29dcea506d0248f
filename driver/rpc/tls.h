// SPDX-License-Identifier: Apache-2.0
/* rpc/tls.h - certificates: creds.c makes credentials of them, tls_diagnosis.c says what is wrong. */
#pragma once
#include "rpc/rpc_priv.h"

/* The three, as text. */
struct dc_rpc_pems {
    char *text[3]; /* ca.crt, tls.crt, tls.key */
    uint64_t stamp;
};

int dc_rpc_pems_load(const struct dc_rpc_tls *tls, struct dc_rpc_pems *ret, struct dc_err *err);
/* DC_BAD_INPUT unless the key is of the certificate; where: for the text. */
int dc_rpc_pems_check(const char *where, const struct dc_rpc_pems *p, struct dc_err *err);
void dc_rpc_pems_done(struct dc_rpc_pems *p);

/* --- client_certificate.c: the three in memory --- */

uint64_t dc_rpc_identity_stamp(struct dc_rpc_identity *identity);
/* DC_UNAVAILABLE: none have been set yet. */
int dc_rpc_identity_pems(struct dc_rpc_identity *identity, struct dc_rpc_pems *ret,
                         struct dc_err *err);

static inline bool dc_rpc_tls_on(const struct dc_rpc_tls *tls)
{
    return tls && (tls->dir || tls->identity);
}
/* Changes when one of the three does. */
uint64_t dc_rpc_tls_stamp(const struct dc_rpc_tls *tls);
int dc_rpc_client_creds(const struct dc_rpc_tls *tls, grpc_channel_credentials **ret,
                        struct dc_err *err);

struct dc_rpc_server_tls; /* outlives the server */
int dc_rpc_server_tls_new(const char *dir, struct dc_rpc_server_tls **ret, struct dc_err *err);
int dc_rpc_server_tls_creds(struct dc_rpc_server_tls *tls, grpc_server_credentials **ret,
                            struct dc_err *err);
void dc_rpc_server_tls_free(struct dc_rpc_server_tls *tls);
/*
 * DC_DENIED unless the peer's certificate, verified already, carries this common name, or one that
 * begins with it.
 */
int dc_rpc_peer_check(grpc_call *call, const char *common_name, bool begins,
                      struct dc_err *err);

/* --- tls_diagnosis.c: the library says of a failed handshake only that it failed --- */

#define DC_RPC_WHY_MAX 256

/* True: tls.crt cannot serve (server) or call (else) at this moment, and why. */
bool dc_rpc_own_fault(const struct dc_rpc_pems *pems, bool server,
                      char ret_why[static DC_RPC_WHY_MAX]);
/*
 * Look for up to a second at the server behind target, "IP:PORT", with a client's certificates.
 * False: it cannot be reached, or nothing is wrong with them that could be seen from here.
 */
bool dc_rpc_tls_why(const struct dc_rpc_tls *tls, const char *target,
                    char ret_why[static DC_RPC_WHY_MAX]);
