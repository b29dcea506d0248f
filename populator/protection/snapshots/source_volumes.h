// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/source_volumes.h - notices when a driver deletes snapshots with their volume.
 * Kubernetes does not, and keeps such VolumeSnapshots ready.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "snapshots/plan.h"

/* The reason of the Ready condition of a snapshot whose other volumes are intact. */
#define DC_WS_SOURCE_DELETED "SourceVolumeDeleted"

/*
 * Adjusts a plan by which the snapshot is ready. If it is unknown what the driver does, the
 * snapshot stays ready, because it may have survived, and may then be the only copy.
 */
void dc_ws_check_source_volumes(struct dc_view *v, const json_t *snapshot,
                                struct dc_ws_plan *plan, struct dc_outcome *out);
/* Updates deletedWithVolume in each item of status.volumes. */
void dc_ws_record_deleted_sources(struct dc_view *v, const json_t *snapshot, json_t *status);
