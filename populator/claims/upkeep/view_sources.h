// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/view_sources.h - keeps a volume for as long as read-only views depend on it.
 * See runtime/storage/views.h.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_view_source_reconciler;

/* Whether any PVC has the finalizer that keeps its volume while a snapshot of it is mounted. */
bool dc_has_view_source_finalizers(struct dc_view *view);
