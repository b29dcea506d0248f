// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/network.h - answers the agents' questions about connections, for all
 * controllers of the process.
 *
 * Agents and worker pods connect from Decant's namespaces, so the network plugin never applies
 * a user's NetworkPolicies to them. Instead they ask before each connection whether some pod in
 * the user's namespace could open it. See agent_client/connection_watches.h for the calls.
 */
#pragma once
#include "shared/network/network_cache.h"

/*
 * A request for this object below a schedule's URL never gets the exception of
 * volumes/upgrade_exception.h, so it shows whether the schedule still needs that.
 */
#define DC_NETWORK_TEST_OBJECT ".decant-network-test"

/* Creates rt->network, or shares it. Each successful call needs a dc_network_release(). */
int dc_network_acquire(struct dc_runtime *rt, struct dc_err *err);
void dc_network_release(struct dc_runtime *rt);

/* See dc_network_cache_prepare(). */
enum dc_network_state dc_network_prepare(struct dc_network *network, struct dc_err *err);
/* See dc_network_cache_get(). */
const struct dc_cluster_network *dc_network_get(const struct dc_network *network);
void dc_network_judge(struct dc_network *network, const struct dc_connection_question *question,
                      struct dc_connection_judgement *ret);

/*
 * Returns the peer that was denied in the schedule's latest request for DC_NETWORK_TEST_OBJECT,
 * or NULL. The string is valid until the event loop runs again.
 */
const char *dc_network_get_denied_peer(const struct dc_runtime *rt, const json_t *export);
