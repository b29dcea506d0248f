// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/group.h - one VolumeGroupSnapshot of all volumes, which are then of the same moment. Pure functions.
 *
 * It takes the claims that have a label, and makes a VolumeSnapshot of each with a name of its own (external-snapshotter,
 * pkg/common-controller/groupsnapshot_controller_helper.go).
 */
#pragma once
#include "base/json.h"
#include "runtime/names.h"
#include "snapshots/begin.h"

/* On the claims until they are taken, and followed by the UID of the WorkloadSnapshot: others may take the same ones. */
#define DC_WS_LABEL_GROUP      DC_PROTECTION_GROUP "/group-"
#define DC_WS_GROUP_LABEL_SIZE (sizeof DC_WS_LABEL_GROUP + DC_UID_SIZE)
const char *dc_ws_group_label(const json_t *snapshot, char ret[DC_WS_GROUP_LABEL_SIZE]);

/* status.volumeGroupSnapshot: whether there will be one for these status.volumes, or why not. NULL: out of memory. */
json_t *dc_ws_group_choose(const json_t *snapshot, const json_t *volumes,
                           const struct dc_ws_findings *f);

/* The object. NULL: out of memory. */
json_t *dc_ws_group_make(const json_t *snapshot);
/* A merge patch that puts the label on a claim, or takes it off. NULL: out of memory. */
json_t *dc_ws_group_label_patch(const json_t *snapshot, bool add);

/*
 * Write into status.volumes what the VolumeSnapshots of the group are called that can be read. all: those of a namespace, or
 * a part of them.
 */
void dc_ws_group_find_members(json_t *volumes, const json_t *group, const json_t *all);
/* Whether that has been done for all: a VolumeSnapshot of a group has no class. */
bool dc_ws_group_is_named(const json_t *volumes);
