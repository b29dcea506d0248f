// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/network.h - DNS lookups, connections and CA certificates for a sandboxed child,
 * subject to its source's address policy.
 */
#pragma once
#include "decant/source.h"
#include "sandbox/messages.h"

struct confine_network;

/*
 * Returns NULL if the source needs no network, its spec is invalid, or memory is short. The
 * functions below accept NULL and then deny everything.
 */
struct confine_network *confine_network_new(const struct dc_source_spec *source);
/* Does not wait for running DNS lookups. */
void confine_network_free(struct confine_network *n);

/*
 * Both return a descriptor for the child without blocking, or -1 with errno set. EACCES means
 * that the request is not allowed.
 */

int confine_network_resolve(struct confine_network *n, const struct confine_name *name,
                            int flags);
int confine_network_connect(struct confine_network *n, const union confine_address *to);

/*
 * Returns a memfd with the system's CA certificates as PEM, or -1. Uses libcurl's paths if
 * `of_curl` is set, otherwise OpenSSL's.
 */
int confine_authorities_open(bool of_curl);
