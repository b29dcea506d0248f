// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/agents.h - finds the agent that waits for an upload, and caches connections to
 * agents.
 *
 * Normally the controller specifies the agent, and no other is contacted. If the token
 * lacks it and the Upload cannot be read, all agents are queried. They are configured as
 * HOST:PORT, where HOST may be a headless Service.
 *
 * A worker pod has a DNS name derived from its Upload. Its certificate carries the same name,
 * so no other pod can impersonate it.
 */
#pragma once
#include <stdint.h>

#include "base/program/opts.h"
#include "decant/err.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc_client.h"

#define DC_GW_PEER_NAME_SIZE 160

struct dc_gw_location {
    char node[256];    /* Empty if unknown. */
    uint64_t capacity; /* Volume size in bytes, or 0 if unknown. */
    /* "ADDRESS:PORT", or empty for a worker pod, which is found through DNS. */
    char agent[128];
    char agent_name[DC_GW_PEER_NAME_SIZE]; /* In its certificate; empty for "decant-node". */
};

struct dc_gw_agents;
struct dc_gw_agent; /* A connection to one agent. */

/*
 * All arguments are borrowed. `workers` is the HOST:PORT of the worker pods' Service, or NULL.
 */
struct dc_gw_agents *dc_gw_agents_new(const struct dc_opt_list *names, const char *workers,
                                      const char *tls_dir);
void dc_gw_agents_free(struct dc_gw_agents *all); /* Accepts NULL. */

/*
 * Finds the agent that waits for `upload`. An empty `fill_id` matches any fill, and a NULL
 * `location` queries all agents. The caller unrefs `*ret` and frees `*ret_state`. Thread-safe.
 *
 * Fails with DC_NOT_FOUND if no agent has the upload, or DC_UNAVAILABLE if some did not
 * respond.
 */
int dc_gw_agents_find(struct dc_gw_agents *all, const struct dc_gw_location *location,
                      const char *upload, const char *fill_id, struct dc_gw_agent **ret,
                      Decant__V1alpha1__UploadState **ret_state, struct dc_err *err);
/*
 * Returns a reference to the agent at "ADDRESS:PORT". `peer_name` is the name in its
 * certificate, or "" for "decant-node". Thread-safe.
 */
int dc_gw_agents_get_by_address(struct dc_gw_agents *all, const char *target,
                                const char *peer_name, struct dc_gw_agent **ret,
                                struct dc_err *err);
struct dc_rpc_client *dc_gw_agent_client(struct dc_gw_agent *agent);
void dc_gw_agent_unref(struct dc_gw_agents *all, struct dc_gw_agent *agent); /* Accepts NULL. */
