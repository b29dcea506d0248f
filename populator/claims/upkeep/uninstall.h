// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/uninstall.h - releases all PVCs when Decant is uninstalled.
 *
 * With --release-claims, the controller becomes the leader, stops all fills and removes our
 * finalizers (plan/plan_cleanup.c). It keeps the Lease when it exits, so that the regular
 * controller does not resume before it is deleted.
 */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_release_reconciler;

/* The timeout of --release-claims. Helm waits only 5 minutes for a hook. */
#define DC_RELEASE_MS 240000u
/* The timer callback that fails --release-claims after DC_RELEASE_MS. */
void dc_on_release_timeout(struct dc_loop_timer *timer);
