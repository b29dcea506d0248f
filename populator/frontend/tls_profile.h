// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/tls_profile.h - restricts TLS versions and ciphers according to the CDIConfig's
 * tlsSecurityProfile.
 *
 * The profile can change at run time, and then applies to new connections.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"

struct dc_gw_tls_profile;

/* Creates the default profile: TLS 1.2 or newer, with OpenSSL's default ciphers. */
struct dc_gw_tls_profile *dc_gw_tls_profile_new(void);
/* Call after the servers that use the profile have stopped. Accepts NULL. */
void dc_gw_tls_profile_free(struct dc_gw_tls_profile *p);

/* Applies the profile to a server's SSL_CTX. Call before its first connection. */
void dc_gw_tls_profile_attach(struct dc_gw_tls_profile *p, void *ssl_ctx);
/*
 * Applies a tlsSecurityProfile, or the default if `spec` is NULL. Logs changes and unsupported
 * settings. On failure, keeps the old profile. Must not be called concurrently.
 */
int dc_gw_tls_profile_set(struct dc_gw_tls_profile *p, const json_t *spec, struct dc_err *err);
