// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/holds.h - keeps the data of a held snapshot away from the garbage collector (I20).
 *
 * Deleting the CRD deletes every WorkloadSnapshot, and no controller may be left to react. So
 * the objects that contain a held snapshot's data have no owner reference. They get it back
 * when the hold is released. The PVs of an undo snapshot never have an owner.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/names.h"

/* Keeps a snapshot that is deleted right after its release until it owns its data again. */
#define DC_WS_HOLD_FINALIZER DC_PROTECTION_GROUP "/hold"
/* On a held WorkloadSnapshot: "true" once it owns none of its data. */
#define DC_WS_ANNOTATION_DATA_HELD DC_PROTECTION_GROUP "/data-held"

extern const struct dc_reconciler dc_ws_hold_reconciler;

/* Whether the controller has nothing left to do about the current value of spec.hold. */
bool dc_ws_is_hold_settled(const json_t *snapshot);
