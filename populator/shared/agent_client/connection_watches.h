// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/connection_watches.h - keeps a WatchConnections stream open to each agent
 * whose jobs are subject to NetworkPolicies, and answers its questions.
 *
 * dc_call_agent() sends such a job only while the stream is open.
 */
#pragma once
#include "shared/agent_client/agent_calls.h"

/* Call the second function before dc_agents_free(). It accepts NULL, and a failed start. */
int dc_connection_watches_start(struct dc_agents *agents, struct dc_err *err);
void dc_connection_watches_stop(struct dc_agents *agents);

enum dc_connection_watch_state {
    DC_WATCH_NOT_NEEDED, /* The cluster has no NetworkPolicies. */
    DC_WATCH_OPEN,
    /* The remaining states set `err`. */
    DC_WATCH_PENDING, /* Ask again within DC_WATCH_POLL_MS. */
    DC_WATCH_FAILED,
};
#define DC_WATCH_POLL_MS 200u

/* Opens the stream to the pod if necessary. It stays open while there are other calls. */
enum dc_connection_watch_state dc_prepare_connection_watch(struct dc_agents *agents,
                                                           const struct dc_agent_endpoint *to,
                                                           struct dc_err *err);
