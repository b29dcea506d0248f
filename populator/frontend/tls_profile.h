// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/tls_profile.h - which versions of TLS and which ciphers the gateway accepts: tlsSecurityProfile of the CDIConfig.
 *
 * The profile may change while the gateway runs. It holds for the connections that begin afterwards.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"

struct dc_gw_tls_profile;

/* It begins without a profile: TLS 1.2 and newer, with the ciphers of OpenSSL. */
int dc_gw_tls_profile_new(struct dc_gw_tls_profile **ret, struct dc_err *err);
/* After the servers that obey it have stopped. NULL is allowed. */
void dc_gw_tls_profile_free(struct dc_gw_tls_profile *p);

/* Make a server's SSL_CTX obey it, before its first connection. */
void dc_gw_tls_profile_attach(struct dc_gw_tls_profile *p, void *ssl_ctx);
/*
 * spec: the field tlsSecurityProfile; NULL: none. A change is logged, with what of it has no effect. On failure the
 * profile stays as it was. One thread at a time.
 */
int dc_gw_tls_profile_set(struct dc_gw_tls_profile *p, const json_t *spec, struct dc_err *err);
