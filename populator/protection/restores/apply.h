// SPDX-License-Identifier: Apache-2.0
/* restores/apply.h - do what the plan says; the answers queue the restore again. */
#pragma once
#include "restores/control.h"
#include "restores/observe.h"

/* Write a status that differs from the one that is there. True: a request was started. Takes status. */
bool dc_wr_apply_status(struct dc_wr_entry *e, const json_t *restore, json_t *status);
/* Not REST and BEGIN. */
void dc_wr_apply_action(struct dc_wr_entry *e, const struct dc_wr_observation *s,
                        const struct dc_wr_plan *plan);
/* Once more after a pause, and say why in the log and in an event. */
void dc_wr_retry_later(struct dc_wr_entry *e, const struct dc_err *err);
