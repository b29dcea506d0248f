// SPDX-License-Identifier: Apache-2.0
/*
 * claims/leftovers.h - releases all claims when Decant is uninstalled.
 *
 * With --release-claims the controller takes the lead, stops what is being filled and takes our finalizers off
 * (plan/plan_cleanup.c). At its end it keeps the Lease, so that no controller that still runs begins again before it is deleted.
 */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_release_reconciler;

/* Helm waits 5 minutes for a hook. */
#define DC_RELEASE_MS 240000u
/* For the timer that ends --release-claims after so long. */
void dc_release_give_up(struct dc_loop_timer *timer);
