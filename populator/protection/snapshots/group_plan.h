// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/group_plan.h - the steps of a VolumeGroupSnapshot, and when there are VolumeSnapshots instead. A pure function.
 *
 *     finalizer -> label on the claims -> (hooks) -> VolumeGroupSnapshot -> it is cut -> (hooks) -> no label -> no finalizer
 *         -> it can be read -> the status has the names of its VolumeSnapshots
 *     it is refused, has an error, or takes too long -> the status says so -> delete it -> VolumeSnapshots
 *
 * The finalizer keeps the object that knows of the labels: when a controller dies, the next one takes them off.
 */
#pragma once
#include "snapshots/plan.h"

/* Change a plan, which is made as if there were a VolumeSnapshot of each volume. */
void dc_ws_plan_group(const struct dc_ws_observed *o, struct dc_ws_plan *p);
/* The claims may still have the label. */
bool dc_ws_group_is_labelled(const struct dc_ws_group *g);
