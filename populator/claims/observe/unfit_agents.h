// SPDX-License-Identifier: Apache-2.0
/*
 * observe/unfit_agents.h - keeps work away from agents that cannot do it.
 *
 * The health checks normally report a missing sandbox in advance. Otherwise, and if the agent
 * lacks a feature, the probe or the fill is refused. Without worker pods, it is repeated.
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
bool dc_observe_unfit_agents(struct dc_view *view, struct dc_entry *e,
                             struct dc_observation *s);
