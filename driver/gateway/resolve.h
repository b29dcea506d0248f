// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/resolve.h - DNS lookups, and a background thread that keeps them out of readiness
 * checks.
 *
 * If DNS does not respond, a lookup blocks for half a minute and cannot be cancelled.
 */
#pragma once
#include <netdb.h>
#include <stdbool.h>

#include "base/program/opts.h"
#include "decant/err.h"

struct dc_gw_addresses {
    const char *port;      /* Points into the name that was resolved. */
    struct addrinfo *list; /* NULL if the lookup failed. */
};

/*
 * Resolves `name` (HOST:PORT), with `below` as a subdomain unless it is empty. Blocks. Fails
 * with DC_BAD_INPUT, with DC_NOT_FOUND if the name does not exist, or with DC_UNAVAILABLE if
 * DNS fails.
 */
int dc_gw_resolve(const char *option, const char *below, const char *name,
                  struct dc_gw_addresses *ret, struct dc_err *err);
void dc_gw_addresses_done(struct dc_gw_addresses *a);

struct dc_gw_resolver;

/*
 * Starts a thread that resolves the agents' names periodically. If `workers` is set, the
 * gateway is ready even without agents. The strings in `names` must stay valid until exit,
 * because a lookup may outlive the resolver.
 */
int dc_gw_resolver_new(const struct dc_opt_list *names, bool workers,
                       struct dc_gw_resolver **ret, struct dc_err *err);
/* Does not wait for a running lookup. Accepts NULL. */
void dc_gw_resolver_free(struct dc_gw_resolver *l);
/*
 * Returns true if the last conclusive lookup found an agent, or if worker pods are in use.
 * Otherwise `err` gives the reason. Never blocks.
 */
bool dc_gw_resolver_ready(struct dc_gw_resolver *l, struct dc_err *err);
