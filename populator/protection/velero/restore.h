// SPDX-License-Identifier: Apache-2.0
/*
 * velero/restore.h - pure functions that decide how Velero restores an object.
 *
 * A PVC whose data is in the backup must not reference its original source, or it would be
 * populated again or wait for a deleted source. A PVC whose data is not in the backup must
 * reference it, or it would stay empty.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/* Where a restored PVC's data comes from. */
enum dc_velero_data {
    DC_VELERO_UNKNOWN,  /* The origin of the data could not be determined. */
    DC_VELERO_NO_DATA,  /* The data is not in the backup, or is not to be restored. */
    DC_VELERO_SNAPSHOT, /* Velero has replaced the source with a VolumeSnapshot. */
    DC_VELERO_MOVED,    /* Velero's data mover populates a PV for the PVC. */
    DC_VELERO_FILES,    /* Velero copies the files when a pod mounts the volume. */
    DC_VELERO_VOLUME,   /* The PVC's PV exists. */
};

enum dc_velero_verdict {
    DC_VELERO_LEAVE,          /* Keep Velero's choice of source and volume. */
    DC_VELERO_FILL,           /* Populate a new volume from the original source. */
    DC_VELERO_KEEP,           /* Keep the original source, and the PV if Velero does. */
    DC_VELERO_WITHOUT_SOURCE, /* Remove the source, because Velero supplies the data. */
    DC_VELERO_SKIP,           /* Do not restore the object. */
};

struct dc_velero_plan {
    enum dc_velero_verdict verdict;
    const char *why; /* A static string for the log. */
};

/*
 * Velero removes a bound PVC's dataSourceRef before other plugins see it. The first function
 * detects that. The second saves the `live` PVC's dataSourceRef in an annotation for the
 * restore, and returns false if out of memory.
 */
bool dc_velero_lacks_source(const json_t *claim);
bool dc_velero_save_source(json_t *claim, const json_t *live);
/*
 * Annotates a PVC that is bound to an unpopulated PV, so that no DataVolume adopts it after a
 * restore.
 */
bool dc_velero_annotate_unpopulated(json_t *claim);
/*
 * Puts the saved dataSourceRef back into `from_backup`, and removes the plugin's annotations
 * from `claim`.
 */
void dc_velero_restore_source(json_t *claim, json_t *from_backup);

/* Returns true if the backed-up object is a PVC with a Decant data source. */
bool dc_velero_is_ours(const json_t *from_backup);
/*
 * Determines the data's origin from the PVC alone; DC_VELERO_UNKNOWN means that the cluster
 * must be asked. `claim` includes Velero's changes so far.
 */
enum dc_velero_data dc_velero_data_of(const json_t *claim, const json_t *from_backup);

/* Decides how to restore a PVC that has a Decant data source. */
struct dc_velero_plan dc_velero_plan_claim(const json_t *from_backup, enum dc_velero_data data);
/* Decides how to restore any other object. */
struct dc_velero_plan dc_velero_plan_object(const json_t *from_backup);

/*
 * Prepares a DataVolume for a restore, and returns true if it changed. Removes our finalizer,
 * since CDI may manage the target cluster. If Decant managed the DataVolume, also removes
 * prePopulated (set by earlier restores or KubeVirt's plugin), so that it recreates a missing
 * PVC instead of waiting.
 */
bool dc_velero_change_datavolume(json_t *datavolume);

/* Changes the PVC according to the verdict. Returns false if out of memory. */
bool dc_velero_change_claim(json_t *claim, const json_t *from_backup,
                            enum dc_velero_verdict verdict);
