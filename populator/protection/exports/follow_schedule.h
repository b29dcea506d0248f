// SPDX-License-Identifier: Apache-2.0
/* exports/follow_schedule.h - a VolumeExport of a WorkloadSnapshot with a schedule: observe, plan, apply. */
#pragma once
#include "exports/control.h"

/* Whether it is one; snapshot: its source, if it was read. */
bool dc_ex_is_scheduled(const json_t *export, const json_t *snapshot);
/* The same, or it has the fields for one, and its schedule has not been seen. */
bool dc_ex_expects_schedule(const json_t *export);
void dc_ex_listed_done(struct dc_ex_listed *l); /* it is zeroed afterwards */
void dc_ex_follow_schedule(struct dc_ex_entry *e, const json_t *export);
