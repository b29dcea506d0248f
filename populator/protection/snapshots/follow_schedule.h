// SPDX-License-Identifier: Apache-2.0
/* snapshots/follow_schedule.h - a WorkloadSnapshot with a schedule: observe, plan, apply. */
#pragma once
#include "snapshots/control.h"

/* Label of what was taken on schedule: the name of the WorkloadSnapshot that has it. */
#define DC_WS_LABEL_SCHEDULE DC_LABEL_SCHEDULE

void dc_ws_follow_schedule(struct dc_ws_entry *e, const json_t *schedule);

/* What a schedule creates. Pure. NULL: out of memory. */
json_t *dc_ws_scheduled_make(const json_t *schedule, const char *name);

/* For control->schedules. */
extern const struct dc_metric dc_ws_schedule_metrics[DC_WS_SCHEDULE_METRICS];
/* Set them: each schedule that exists has a series. */
void dc_ws_measure_schedules(const struct dc_ws_control *c);
