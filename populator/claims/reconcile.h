// SPDX-License-Identifier: Apache-2.0
/* claims/reconcile.h - the reconciler of claims. */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_claim_reconciler;

/* For the timer of the backlog: wake the claims whose turn it is to be tidied up. */
void dc_continue_backlog(struct dc_loop_timer *timer);
