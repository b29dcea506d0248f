// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_bundles.h - selects the agents that handle a volume.
 *
 * A bundle is a set of agents that a vendor ships inside a CSI node plugin. It works only for
 * the drivers that reference it. All other work goes to Decant's own agents or to worker pods.
 * Agents on the same node do not coordinate. To keep a single
 * writer per volume (invariant I2), each job records its bundle and stays with it until that
 * bundle is retired.
 */
#pragma once
#include "shared/agent_client/pod_lookup.h"

/*
 * Returns the agent bundle in the CSIDriver's annotation, or DC_OWN_AGENTS. The view owns the
 * string.
 */
const char *dc_get_driver_bundle(struct dc_view *view, const char *driver);

/* Returns the CSIDrivers that reference a bundle. */
const json_t *dc_list_bundled_drivers(struct dc_view *view);

/* Returns whether the driver has switched to other agents and no pod of `bundle` is left. */
bool dc_bundle_is_retired(struct dc_view *view, const char *bundle, const char *driver);

/*
 * Returns whether the pod is one of Decant's agents, or belongs to a bundle that a CSIDriver
 * references.
 */
bool dc_is_agent(struct dc_view *view, const json_t *pod);

/* Counts Decant's own agents and those of all bundles. With `ready`, counts only ready ones. */
size_t dc_count_all_agents(struct dc_view *view, bool ready);

/*
 * Describes a set of agents for messages, such as "the decant-node DaemonSet". The view owns
 * the string.
 */
const char *dc_describe_agents(struct dc_view *view, const char *bundle);
