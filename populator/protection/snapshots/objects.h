// SPDX-License-Identifier: Apache-2.0
/* snapshots/objects.h - VolumeSnapshots, the VolumeGroupSnapshot, and the status of a WorkloadSnapshot. Pure functions. */
#pragma once
#include "base/text/json.h"
#include "runtime/names.h"
#include "snapshots/begin.h"
#include "snapshots/plan.h"

/* Labels of a VolumeSnapshot: whose it is. A name that is too long for a label is cut, and gets a hash. */
#define DC_WS_LABEL_NAME DC_PROTECTION_GROUP "/snapshot"
#define DC_WS_LABEL_UID  DC_PROTECTION_GROUP "/snapshot-uid"

/* On a WorkloadSnapshot while hooks hold its pods, or its claims have a label: see plan.c. */
#define DC_WS_FINALIZER DC_PROTECTION_GROUP "/thaw"

/* Of an object that is deleted with the WorkloadSnapshot. NULL: out of memory. */
json_t *dc_ws_owned_metadata(const json_t *snapshot, const char *name);
/* volume: one of status.volumes. NULL: out of memory. */
json_t *dc_ws_volume_snapshot_make(const json_t *snapshot, const json_t *volume);

/*
 * The status that goes with a plan, but for its condition. volumes: the VolumeSnapshots in the order of status.volumes; NULL: not there; or for each
 * the VolumeGroupSnapshot, which has the same fields.
 */
json_t *dc_ws_status_make(const json_t *snapshot, const json_t *const *volumes,
                          const struct dc_ws_plan *plan);
/* Write down what a plan says of the group and of the freeze. False: out of memory. */
bool dc_ws_status_mark(json_t *status, const struct dc_ws_plan *plan, int64_t now_ms);

/* --- The VolumeGroupSnapshot --- */

/*
 * All its volumes are of the same moment. It takes the claims that have a label, and makes a VolumeSnapshot of each with a
 * name of its own (external-snapshotter, pkg/common-controller/groupsnapshot_controller_helper.go).
 */

#define DC_WS_GROUP_LABEL_SIZE (sizeof DC_WS_LABEL_GROUP + DC_UID_SIZE)
const char *dc_ws_group_label(const json_t *snapshot, char ret[DC_WS_GROUP_LABEL_SIZE]);

/* The object. NULL: out of memory. */
json_t *dc_ws_group_make(const json_t *snapshot);
/* A merge patch that puts the label on a claim, or takes it off. NULL: out of memory. */
json_t *dc_ws_group_label_patch(const json_t *snapshot, bool add);

/*
 * Write into status.volumes what the VolumeSnapshots of the group are called that can be read. all: those that name it as
 * their owner.
 */
void dc_ws_group_find_members(json_t *volumes, const json_t *group, const json_t *all);
/* Whether that has been done for all: a VolumeSnapshot of a group has no class. */
bool dc_ws_group_is_named(const json_t *volumes);
