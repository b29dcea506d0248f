// SPDX-License-Identifier: Apache-2.0
/*
 * restores/definition.h - decides which definition a restore gives its target, and writes it.
 * Functions that return false or NULL without a refusal have met a malformed manifest.
 */
#pragma once
#include "restores/restores.h"

/* --- volume_roles.c --- */

/*
 * A volume's role is its name in the `volumes` of a workload's template. It stays the same when
 * the volume gets another PVC, as in KubeVirt's volume migration.
 */

/* Returns the item of the workload's `volumes` with the role of `volume`, or NULL. */
json_t *dc_wr_find_same_role(const json_t *workload, const json_t *volume);
/* Returns a copy of the workload with the PVCs that have its data. */
json_t *dc_wr_copy_with_valid_claims(const json_t *workload);
/*
 * Pairs the entries of a backup's `volumes` with the PVCs that have their roles in `workload`.
 * Returns a new array of {"claimName", "stored"}, in which "stored" is the entry. `recorded` is
 * the workload in the backup. If it is NULL, each PVC keeps its name.
 */
json_t *dc_wr_match_roles(const json_t *restore, const json_t *volumes, const json_t *recorded,
                          const json_t *workload, struct dc_ws_refusal *r);
/* Makes `wanted` use the present PVC for each role that status.volumes leaves out. */
void dc_wr_keep_other_roles(json_t *wanted, const json_t *status, const json_t *workload);

/* --- choose_definition.c --- */

/*
 * Returns a copy of the existing workload for a restore that replaces only volumes. It differs
 * in what the data in status.volumes depends on: a VM's firmware UUID, and the container images
 * of a backup.
 */
json_t *dc_wr_adapt_present_workload(const json_t *status, const json_t *restore,
                                     const struct dc_wr_findings *f);
/* Adapts `wanted`, the snapshot's workload under its own name, to the data that it gets. */
bool dc_wr_adapt_recorded_workload(json_t *wanted, const json_t *status, const json_t *restore,
                                   const struct dc_wr_findings *f);

/* --- write_definition.c --- */

/* Whether the restore changes only volumes. */
bool dc_wr_keeps_definition(const json_t *restore);
/* Whether the existing target has its definition, and may be started. */
bool dc_wr_has_definition(const struct dc_wr_observation *s);
/* Adds the next request for a target without its definition, unless Kubernetes has to act. */
void dc_wr_write_definition(struct dc_outcome *out, struct dc_kube_ref target,
                            const struct dc_wr_observation *s);
/* Whether the next function needs the revisions of the target's pods. */
bool dc_wr_tracks_running_template(const json_t *restore);
/* Sets status.pause and status.runningTemplate. */
void dc_wr_record_definition_state(json_t *status, const struct dc_wr_observation *s);
/* Whether the restore overwrites a pod template that some pods did not run. */
bool dc_wr_replaces_staged_template(const json_t *restore);
bool dc_wr_has_partition(const json_t *workload);
/* Adds the newer template of a partitioned rollout to the status of the undo snapshot. */
void dc_wr_record_canary(json_t *undo_status, const struct dc_wr_observation *s);
/* Builds the manifest of the existing target for the undo snapshot. */
json_t *dc_wr_record_previous_workload(const struct dc_wr_observation *s);

/* --- vm_revisions.c --- */

/* Removes the references to status.revisions from the spec of a restored VM. */
extern const struct dc_reconciler dc_wr_unpin_reconciler;
