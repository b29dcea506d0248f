// SPDX-License-Identifier: Apache-2.0
/* importcrons/apply.h - do what the plan says: one request, whose answer queues the cron again. */
#pragma once
#include "importcrons/control.h"

/* Write the status, unless it says so already. True: a request was started. */
bool dc_ic_apply_status(struct dc_ic_entry *e, const struct dc_ic_observation *s,
                        const struct dc_ic_plan *plan);
/* Not REST. */
void dc_ic_apply_action(struct dc_ic_entry *e, const struct dc_ic_observation *s,
                        const struct dc_ic_plan *plan);
