// SPDX-License-Identifier: Apache-2.0
/* velero/restore.h - changes PVCs and DataVolumes on their way into and out of a backup. */
#pragma once
#include "velero/verdict.h"

/*
 * Velero removes a bound PVC's dataSourceRef before other plugins see it. The first function
 * detects that. The second saves the `live` PVC's dataSourceRef in an annotation for the
 * restore, and returns false if the PVC is malformed.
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

/*
 * Prepares a DataVolume for a restore, and returns false if it has no metadata. If Velero
 * failed to restore its PVC, the DataVolume will wait for that PVC. Otherwise a DataVolume that
 * Decant manages will recreate a missing PVC.
 */
bool dc_velero_change_datavolume(json_t *datavolume, const json_t *from_backup,
                                 bool has_failed_claim);

/* Changes the PVC according to the verdict. Returns false if it has no metadata or spec. */
bool dc_velero_change_claim(json_t *claim, const json_t *from_backup,
                            enum dc_velero_verdict verdict);
