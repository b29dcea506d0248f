// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/used_spares.h - removes pre-populated volumes (spares) from the cache if a
 * user already has them, as can happen after an etcd restore. See handovers.h.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_used_spare_reconciler;
