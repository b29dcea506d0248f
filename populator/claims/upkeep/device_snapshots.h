// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/device_snapshots.h - deletes the temporary snapshot of a Block volume along
 * with the PVC that it was taken of. See shared/volumes/device_clone.h.
 *
 * The garbage collector would wait for the PVC, which is protected until the snapshot is ready.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_device_snapshot_reconciler;
/*
 * Deletes the content of a placeholder's snapshot. snapshot-controller does not do that if the
 * VolumeSnapshot was deleted before the two were bound.
 */
extern const struct dc_reconciler dc_device_content_reconciler;
