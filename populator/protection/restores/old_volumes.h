// SPDX-License-Identifier: Apache-2.0
/*
 * restores/old_volumes.h - keeps the PVs that a restore replaces (I20).
 *
 * An old PV belongs to the restore's undo snapshot, a WorkloadSnapshot with spec.undo that
 * lists PVs in place of VolumeSnapshots. That link is an annotation of the PV, which users
 * cannot edit. When the undo snapshot is deleted, the PV is marked as given up, and
 * claims/handovers/replaced_volumes.h decides whether it may be freed.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/move_names.h"
#include "runtime/names.h"

/* Keeps an undo snapshot until its PVs are unlinked. */
#define DC_WR_UNDO_FINALIZER DC_PROTECTION_GROUP "/old-volumes"
/* On a PV: the UID of the undo snapshot for which it is retained. */
#define DC_WR_ANNOTATION_UNDO DC_PREFIX "undo-snapshot-uid"

/* Returns the reclaim policy that the PV would have if no restore had retained it. */
const char *dc_wr_get_own_policy(const json_t *volume);
bool dc_wr_has_own_retain_policy(const json_t *volume);
/* Whether deleting the PV's PVC may destroy snapshots. The arrays have all such objects. */
bool dc_wr_endangers_snapshots(const json_t *volume, const json_t *classes,
                               const json_t *csi_drivers);
/* Whether a restore has retained the PV for the sake of its data. */
bool dc_wr_is_kept_for_data(const json_t *volume);
/* Whether the PV is one of the old volumes of this undo snapshot. */
bool dc_wr_is_old_volume_of(const json_t *volume, const json_t *undo);

/* Retains an old PV for its undo snapshot or, if `undo` is NULL, until somebody frees it. */
void dc_wr_keep_for_undo(struct dc_outcome *out, const json_t *volume, const json_t *claim,
                         const json_t *undo);
void dc_wr_keep_for_snapshots(struct dc_outcome *out, const json_t *volume,
                              const json_t *claim);
/* Sets a PV's reclaim policy, and removes the annotations that record it as kept. */
void dc_wr_set_final_policy(struct dc_outcome *out, const json_t *volume, const char *policy);
/*
 * Unlinks a PV from an undo snapshot that is being deleted. `given_up` is the value for
 * DC_ANNOTATION_GIVEN_UP, or NULL to leave the PV to an administrator.
 */
void dc_wr_unlink_volume(struct dc_outcome *out, const json_t *volume, const char *given_up);

/* Records the retained PV of a failed restore's temporary PVC as kept. */
extern const struct dc_reconciler dc_wr_abandoned_volume_reconciler;
/* Expires undo snapshots, and binds their PVs for readers (undo_snapshots.c). */
extern const struct dc_reconciler dc_wr_undo_snapshot_reconciler;
/* Keeps replaced PVs out of Velero's backups. In backup_exclusion.c. */
extern const struct dc_reconciler dc_wr_backup_exclusion_reconciler;
