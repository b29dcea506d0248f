// SPDX-License-Identifier: Apache-2.0
/* snapshots/observe_schedule.h - the snapshots of a schedule, and who reads them. Only reads. */
#pragma once
#include "snapshots/observe.h"
#include "snapshots/schedule_plan.h"

/*
 * All but problem, refusal and starting. *ret borrows from the caches; ret->taken is *ret_taken, from malloc. False: out of
 * memory.
 */
bool dc_ws_observe_schedule(const struct dc_ws_caches *caches, const json_t *schedule,
                            int64_t now_s, struct dc_ws_scheduled *ret,
                            struct dc_ws_taken **ret_taken);

/* Whether ttlSeconds has to spare this snapshot for now: see dc_ws_must_stay(). True when out of memory. */
bool dc_ws_is_spared(const struct dc_ws_caches *caches, const json_t *snapshot);
