// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/objects.h - pure functions that build VolumeSnapshots, the VolumeGroupSnapshot and
 * a WorkloadSnapshot's status.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/frame/reconciler.h"
#include "runtime/names.h"
#include "snapshots/initial_status.h"
#include "snapshots/plan.h"

/*
 * Labels that identify a VolumeSnapshot's WorkloadSnapshot. A name too long for a label is
 * truncated and gets a hash.
 */
#define DC_WS_LABEL_NAME DC_PROTECTION_GROUP "/snapshot"
#define DC_WS_LABEL_UID  DC_PROTECTION_GROUP "/snapshot-uid"

/*
 * Keeps a WorkloadSnapshot until its pods are thawed and the group label is removed from its
 * PVCs.
 */
#define DC_WS_FINALIZER DC_PROTECTION_GROUP "/thaw"

/* Builds the metadata of an object owned by the WorkloadSnapshot. */
json_t *dc_ws_owned_metadata(const json_t *snapshot, const char *name);
/* Builds the VolumeSnapshot for an entry of status.volumes. */
json_t *dc_ws_build_volume_snapshot(const json_t *snapshot, const json_t *volume);
/* Deletes a copy, VolumeSnapshot or VolumeGroupSnapshot of this snapshot. */
void dc_ws_delete_owned_object(const json_t *snapshot, enum dc_kube_kind kind,
                               const json_t *part, struct dc_outcome *out);

/*
 * Builds the status for a plan, except for the condition. `volumes` has the VolumeSnapshot (or
 * NULL) for each entry of status.volumes. For a group, each element is the VolumeGroupSnapshot,
 * which has the same fields.
 */
json_t *dc_ws_build_status(const json_t *snapshot, const json_t *const *volumes,
                           const struct dc_ws_plan *plan);
/*
 * Records the plan's indication, group fallback and freeze state in the status. Returns false
 * if one of the plan's texts is not valid UTF-8.
 */
bool dc_ws_record_plan_in_status(json_t *status, const struct dc_ws_plan *plan, int64_t now_ms);

/*
 * Returns true if `object`, a VolumeSnapshot or VolumeGroupSnapshot with the expected name,
 * really is the snapshot of this entry of status.volumes. A deleted and recreated object is
 * not, because it has newer data. A pre-provisioned one is accepted, because backup tools
 * restore snapshots that way.
 */
bool dc_ws_is_own_volume_snapshot(const json_t *snapshot, const json_t *volume,
                                  const json_t *object);

/* --- The VolumeGroupSnapshot --- */

/*
 * A VolumeGroupSnapshot captures all its volumes at the same instant. It selects PVCs by label,
 * and creates a VolumeSnapshot with a generated name for each. See external-snapshotter,
 * pkg/common-controller/groupsnapshot_controller_helper.go.
 */

#define DC_WS_GROUP_LABEL_SIZE (sizeof DC_WS_LABEL_GROUP + DC_UID_SIZE)
const char *dc_ws_group_label(const json_t *snapshot, char ret[DC_WS_GROUP_LABEL_SIZE]);

/* Builds the VolumeGroupSnapshot. */
json_t *dc_ws_build_group_snapshot(const json_t *snapshot);
/* Builds a merge patch that adds or removes a PVC's group label. */
json_t *dc_ws_group_label_patch(const json_t *snapshot, bool add);

/*
 * Records the names of the group's ready VolumeSnapshots in `volumes` (status.volumes). `all`
 * lists the VolumeSnapshots that the group owns.
 */
void dc_ws_group_find_members(json_t *volumes, const json_t *group, const json_t *all);
/*
 * Returns true if dc_ws_group_find_members() has found every member. It removes the snapshot
 * class from each entry that it finds.
 */
bool dc_ws_group_has_all_members(const json_t *volumes);
