// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/released_volumes.h - handles retained PVs whose temporary PVC has been
 * deleted.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/storage/kept_volume.h"

extern const struct dc_reconciler dc_released_volume_reconciler;

/* Adds each kept PV to the count of its reason. */
void dc_count_kept_volumes(struct dc_view *view, size_t counts[DC_KEPT_VOLUME_REASONS]);
