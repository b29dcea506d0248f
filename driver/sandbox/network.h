// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/network.h - DNS lookups, connections and CA certificates for a sandboxed child,
 * subject to its source's address policy.
 */
#pragma once
#include "decant/source.h"
#include "sandbox/messages.h"

struct sandbox_network;

/*
 * Returns NULL if the source needs no network, its spec is invalid, or memory is short. The
 * functions below accept NULL and then deny everything.
 */
struct sandbox_network *sandbox_network_new(const struct dc_source_spec *source);
/* Does not wait for running DNS lookups. */
void sandbox_network_free(struct sandbox_network *n);

/*
 * Both return a descriptor for the child without blocking, or -1 with errno set. EACCES means
 * that the request is not allowed.
 */

int sandbox_network_resolve(struct sandbox_network *n, const struct sandbox_name *name,
                            int flags);
int sandbox_network_connect(struct sandbox_network *n, const union sandbox_address *to);

/*
 * Returns a memfd with the system's CA certificates as PEM, or -1. Uses libcurl's paths if
 * `of_curl` is set, otherwise OpenSSL's.
 */
int sandbox_open_ca_bundle(bool of_curl);
/* Like dc_addresses_check_policies(). */
int sandbox_network_check_policies(struct sandbox_network *n, const union sandbox_address *to,
                                   struct dc_err *err);
