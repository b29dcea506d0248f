// SPDX-License-Identifier: Apache-2.0
/* exports/apply.h - do what the plan says: one request or call, whose answer queues the export again. */
#pragma once
#include "exports/control.h"

/* Write the status of all volumes, unless it says so already. True: a request was started. */
bool dc_ex_apply_status(struct dc_ex_entry *e, const struct dc_ex_state *all);
/* The same of a whole status, which is taken; NULL: memory was short. */
bool dc_ex_write_status(struct dc_ex_entry *e, const json_t *export, json_t *status);
/* Not REST. For the volume whose turn it is. */
void dc_ex_apply_action(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                        const struct dc_ex_plan *plan);
