// SPDX-License-Identifier: Apache-2.0
/* claims/reconcile.h - the reconciler of the users' PVCs. */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_claim_reconciler;

/* The timer callback that wakes PVCs whose postponed cleanup can start. */
void dc_continue_backlog(struct dc_loop_timer *timer);
