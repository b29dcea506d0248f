// SPDX-License-Identifier: Apache-2.0
/* snapshots/apply_group.h - the requests about a VolumeGroupSnapshot: see plan.c. */
#pragma once
#include "snapshots/control.h"

/* One of DC_WS_GROUP_*. */
void dc_ws_apply_group(struct dc_ws_entry *e, const struct dc_ws_observation *s,
                       enum dc_ws_action action);
