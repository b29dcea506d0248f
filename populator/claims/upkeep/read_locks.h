// SPDX-License-Identifier: Apache-2.0
/* claims/upkeep/read_locks.h - carries out the locks of shared/volumes/read_lock.h. */
#pragma once
#include "runtime/frame/reconciler.h"

/* Attaches and detaches locked PVs, for clones and exports alike. */
extern const struct dc_reconciler dc_read_lock_reconciler;
/*
 * Checks for the admission policy if the cluster has storage that may need it, so that a copy
 * can be refused before its workload stops.
 */
extern const struct dc_reconciler dc_read_fence_reconciler;
