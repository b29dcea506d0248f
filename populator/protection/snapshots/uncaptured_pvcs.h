// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/uncaptured_pvcs.h - records the volumes that a snapshot does not contain. See
 * schedules/pvc_outcome.h for what becomes of each PVC.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/* Adds an item to status.excludedVolumes and returns it, borrowed. */
json_t *dc_ws_add_excluded_volume(json_t *status, const char *name, const char *reason,
                                  const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* Sets the PartialSnapshot indication if the status lacks data that its workload has. */
void dc_ws_indicate_partial(json_t *status);
/* Adds the loss VolumesOmitted if the workload keeps data in a volume that is not a PVC. */
void dc_ws_indicate_omitted_volumes(json_t *status, const json_t *workload);

/*
 * Returns a new array of the names of the PVCs whose data is in a snapshot or backup with the
 * same spec.source as this snapshot or schedule.
 */
json_t *dc_ws_list_earlier_pvcs(struct dc_view *v, const json_t *snapshot);
/*
 * Adds to `names` those of `claims` that wait for their own data from a backup. A new cluster
 * has no snapshot or VolumeExport that knows of this data.
 */
void dc_ws_add_recovering_pvcs(struct dc_view *v, const json_t *claims, json_t *names);

/*
 * Lets a snapshot in progress continue without a PVC that was deleted before it was captured.
 * Returns true if it has set a new status. `incomplete_group` is the VolumeGroupSnapshot if it
 * has turned out to lack a member, or NULL.
 */
bool dc_ws_drop_vanished_pvc(struct dc_view *v, const json_t *snapshot,
                             const json_t *incomplete_group, struct dc_outcome *out);
