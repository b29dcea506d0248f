// SPDX-License-Identifier: Apache-2.0
/*
 * claims/history/used_spares.h - takes spares that have reached a user out of the cache. See
 * handovers.h.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_used_spare_reconciler;
