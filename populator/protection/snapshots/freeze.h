// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/freeze.h - hooks around the moment in which volumes are taken. A pure function.
 *
 *     finalizer -> the status says since when it is frozen -> pre hooks -> all volumes are taken -> post hooks
 *         -> the status says for how long -> no finalizer
 *
 * What is frozen is in the status before any hook runs, and the finalizer keeps the object until it is thawed: when a
 * controller dies, the next one thaws. Hooks that may have run in part are followed by the post hooks, and all begins again.
 * A thaw that fails, or a pre hook that does not end, does not hold up the snapshot: its pod moves to status.pendingThaws,
 * and the finalizer stays for that.
 */
#pragma once
#include "snapshots/plan.h"

/* An earlier controller has begun the freeze, and nothing shows that its pre hooks have ended. */
bool dc_ws_is_freeze_unknown(const struct dc_ws_observed *o);
/* Change a plan for a snapshot in progress, which is made as if there were no hooks. */
void dc_ws_plan_freeze(const struct dc_ws_observed *o, struct dc_ws_plan *p);
/* In any phase: say that a thaw fails, unless the plan has something else to say first. */
void dc_ws_plan_failed_thaw(const struct dc_ws_observed *o, struct dc_ws_plan *p);
/* Of a snapshot that is being deleted. */
void dc_ws_plan_deleted(const struct dc_ws_observed *o, struct dc_ws_plan *p);
