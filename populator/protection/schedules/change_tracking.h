// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/change_tracking.h - whether a backup may rely on a CSI driver's changed block
 * tracking. Shared by the snapshot and export controllers.
 */
#pragma once
#include "runtime/frame/view.h"

/* On a VolumeExport: the backup in the last item of status.hiddenChanges, to clear the list. */
#define DC_ANNOTATION_ACKNOWLEDGE_HIDDEN_CHANGE \
    "protection.decant.dev/acknowledge-hidden-change"

/*
 * Returns the sourceID for an item of a WorkloadSnapshot's status.volumes, or NULL if an object
 * is missing. Every restore, undo and move replaces the PVC, even if it brings back an old PV.
 */
json_t *dc_make_source_id(const json_t *claim, const json_t *volume);

enum dc_tracking {
    /* The volume is no Block volume with the trait, or the PVC does not have it any more. */
    DC_TRACKING_NONE,
    /* A VolumeExport in the namespace lists the driver in status.hiddenChanges. */
    DC_TRACKING_DISTRUSTED,
    DC_TRACKING_USABLE,
};

/* `item` is from the status.volumes of a WorkloadSnapshot in `ns`, or is NULL. */
enum dc_tracking dc_judge_tracking(struct dc_view *v, const char *ns, const json_t *item);
