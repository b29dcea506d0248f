// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/recovered_claims.h - ties recovered PVCs to their workload, so that a
 * later recovery does not mistake a used PVC for the backup's data.
 */
#pragma once
#include "base/text/json.h"

/* Returns the workload among a backup's manifests, or NULL. */
const json_t *backups_find_workload(const json_t *documents);

/*
 * Returns a new array of manifests for those `missing` PVCs that a StatefulSet would create
 * empty. Each waits for an Import with its own name.
 */
json_t *backups_build_waiting_claims(const json_t *documents, const json_t *missing);

/* Annotates the manifests' PVCs as waiting for their workload. */
void backups_annotate_unused(json_t *documents);

/* Whether an earlier recovery kept a workload that did not reference the PVC at that time. */
bool backups_had_unrelated_workload(const json_t *claim);

/*
 * Whether an existing PVC may have been used by a workload that is gone. `workload` is the one
 * that has the backed-up workload's name, or NULL.
 */
bool backups_has_outlived_workload(const json_t *claim, const json_t *workload);

/*
 * Returns the merge patch that records the PVC's workload, and gives a VM the PVCs that the
 * original VM owned.
 */
json_t *backups_build_workload_patch(const json_t *claim, const json_t *workload);
