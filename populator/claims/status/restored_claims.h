// SPDX-License-Identifier: Apache-2.0
/* claims/status/restored_claims.h - reports restored PVCs that start without their data. */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_restored_claim_reconciler;
