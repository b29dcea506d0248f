// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/network_cache.h - watches and indexes the objects of network_records.h.
 *
 * The runtime's caches omit most pods. These watches are separate so that a cluster without
 * NetworkPolicies pays for only one of them: the others start when they are first needed.
 */
#pragma once
#include "runtime/process/runtime.h"
#include "shared/network/connection_verdict.h"

struct dc_network_cache;

int dc_network_cache_new(const struct dc_runtime *rt, struct dc_network_cache **ret,
                         struct dc_err *err);
void dc_network_cache_free(struct dc_network_cache *cache); /* Accepts NULL. */

enum dc_network_state {
    DC_NETWORK_LOADING,    /* Ask again soon. */
    DC_NETWORK_UNREADABLE, /* Loading cannot succeed until somebody acts. */
    DC_NETWORK_OPEN,       /* The cluster has no NetworkPolicies apart from Decant's own. */
    DC_NETWORK_RESTRICTED,
};
/* For the first two states, `err` says what is missing. */
enum dc_network_state dc_network_cache_prepare(struct dc_network_cache *cache,
                                               struct dc_err *err);
/* Only for DC_NETWORK_RESTRICTED. The result is valid until the event loop runs again. */
const struct dc_cluster_network *dc_network_cache_get(const struct dc_network_cache *cache);
