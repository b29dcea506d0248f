// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/agent_health_checks.h - asks each agent for its fills when it becomes ready,
 * and then regularly.
 *
 * kubelet probes an agent from its own node, so Ready does not show that the controller can
 * reach it. An agent that does not respond is reported on its pod, and new work avoids its
 * node.
 *
 * A fill may go on unseen while its node is cut off and its PVC has moved to another volume. So
 * fills whose temporary PVC is gone are cancelled.
 */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_agent_check_reconciler;

/* The result of an agent's latest checks. */
struct dc_agent_health {
    char bundle[DC_BUNDLE_SIZE]; /* The bundle in the pod's label, or DC_OWN_AGENTS. */
    char version[32];            /* "" for 0.6.0 and earlier. */
    unsigned failures;           /* How many checks in a row have failed. */
    char *problem;               /* Why the last of those has failed. */
    bool is_unreachable;         /* It has failed for longer than a restart takes. */
    bool lacks_sandbox;
};
/* Iterates over the ready agents that have been checked. Starts and ends with NULL. */
const struct dc_agent_health *dc_next_agent_health(const struct dc_claims *c,
                                                   const struct dc_agent_health *previous);

/*
 * Schedules an early check of the agent in this pod. This is the callback for
 * dc_agents_watch_failures(); `context` is a struct dc_claims.
 */
void dc_check_agent_soon(void *context, const char *pod_uid);
