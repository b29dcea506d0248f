// SPDX-License-Identifier: Apache-2.0
/*
 * exports/orphan_exports.h - volumes that an agent still serves for exports that were deleted, or are served elsewhere,
 * while it could not be reached or no controller ran.
 */
#pragma once
#include "exports/control.h"

/* This agent is ready, and was not before. */
void dc_ex_orphans_find(struct dc_ex_control *c, const struct dc_agent_pod *agent);
/* No search is under way any more. */
void dc_ex_orphans_abandon(struct dc_ex_control *c);
