// SPDX-License-Identifier: Apache-2.0
/* datavolumes/apply.h - do what the plan says: one request, whose answer queues the DataVolume again. */
#pragma once
#include "datavolumes/control.h"
#include "datavolumes/observe.h"

/* Write the status, unless it says so already. True: a request was started. */
bool dc_dv_apply_status(struct dc_dv_control *c, struct dc_dv_entry *e,
                        const struct dc_dv_observation *s, const struct dc_dv_plan *plan);
/* Not REST and LOOK_AGAIN. */
void dc_dv_apply_action(struct dc_dv_control *c, struct dc_dv_entry *e,
                        const struct dc_dv_observation *s, const struct dc_dv_plan *plan);
