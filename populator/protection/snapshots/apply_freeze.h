// SPDX-License-Identifier: Apache-2.0
/* snapshots/apply_freeze.h - our finalizer on a WorkloadSnapshot, and the hooks of its pods. */
#pragma once
#include "snapshots/control.h"

/* Keep the hooks in step with the status, and complete the observation with how they stand. DC_NO_MEMORY. */
int dc_ws_follow_hooks(struct dc_ws_entry *e, struct dc_ws_observation *s, struct dc_err *err);
/* HOLD, RELEASE, FREEZE; and THAW, which has begun before the status was written. */
void dc_ws_apply_freeze(struct dc_ws_entry *e, const json_t *snapshot,
                        const struct dc_ws_plan *plan);
