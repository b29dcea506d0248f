// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/resolve.h - names to addresses, and a thread that looks them up so that nobody else waits.
 *
 * A resolver without an answer blocks for half a minute, and nothing can cut that short.
 */
#pragma once
#include <netdb.h>
#include <stdbool.h>

#include "base/program/opts.h"
#include "decant/err.h"

struct dc_gw_addresses {
    const char *port;      /* borrowed from the name     */
    struct addrinfo *list; /* NULL: not found            */
};

/*
 * Look up name, HOST:PORT; below: "" or the first part of the host's name, before that of `name`.
 * Blocks. DC_BAD_INPUT; DC_NOT_FOUND: there is no such name; DC_UNAVAILABLE: nobody can say.
 */
int dc_gw_resolve(const char *option, const char *below, const char *name,
                  struct dc_gw_addresses *ret, struct dc_err *err);
void dc_gw_addresses_done(struct dc_gw_addresses *a);

struct dc_gw_resolver;

/*
 * Look the agents' names up again and again. workers: there may be pods instead, so no agent need be
 * known. The names' texts are borrowed until the process ends, for a lookup may outlive the resolver.
 */
int dc_gw_resolver_new(const struct dc_opt_list *names, bool workers,
                       struct dc_gw_resolver **ret, struct dc_err *err);
void dc_gw_resolver_free(struct dc_gw_resolver *l); /* NULL is allowed; never waits */
/*
 * Is any agent known, or may there be pods? As the last lookup that was answered has found; one that
 * was not changes nothing. Never waits. False: *err says why.
 */
bool dc_gw_resolver_ready(struct dc_gw_resolver *l, struct dc_err *err);
