// SPDX-License-Identifier: Apache-2.0
/* observe/growth.h - collects the facts for plan/plan_enlarge.c. */
#pragma once
#include "observe/observation.h"

/* Call after the PVC, its cache and its fill have been observed. */
void dc_observe_growth(struct dc_view *view, struct dc_observation *s);
/* Sets and returns `observed.growth.max_bytes`. */
uint64_t dc_observe_max_bytes(const struct dc_view *view, struct dc_observation *s);
/*
 * Charges a PV of this size to the PVC's quota until its temporary PVC is visible, so that PVCs
 * that are created together cannot each use the same space.
 */
void dc_promise_growth(const struct dc_view *view, const struct dc_observation *s,
                       uint64_t bytes);
