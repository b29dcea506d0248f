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

/*
 * Schedules an early check of the agent at `target`. This is the callback for
 * dc_agents_watch_failures(); `context` is a struct dc_claims.
 */
void dc_check_agent_soon(void *context, const char *target);
