// SPDX-License-Identifier: Apache-2.0
/*
 * observe/sandbox.h - keeps work away from agents that have no sandbox.
 *
 * The agents' health checks normally report that in advance. If not, the agent refuses the
 * probe or the fill. Without the worker PodTemplate, the agent is simply asked again.
 */
#pragma once
#include "observe/observation.h"

/*
 * Returns whether worker pods must probe and write instead of agents. `node` is the PVC's node,
 * or "" if any agent of `bundle` may be chosen.
 */
bool dc_must_avoid_agents(struct dc_view *view, struct dc_entry *e,
                          const struct dc_observation *s, const char *bundle, const char *node);
/* Turns direct mode off if so, and returns that result. Call after observing the class. */
bool dc_observe_sandbox(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);
