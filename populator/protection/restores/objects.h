// SPDX-License-Identifier: Apache-2.0
/* restores/objects.h - the objects that a restore creates and changes. Pure functions. */
#pragma once
#include "base/json.h"
#include "kube/resource.h"

/* The UID of the restore: a label of copies and of restored claims, and an annotation of a workload that it has created. */
#define DC_WR_LABEL_UID DC_PROTECTION_GROUP "/restore-uid"
/* On a WorkloadRestore that is at work. */
#define DC_WR_FINALIZER DC_PROTECTION_GROUP "/restore"
/* Of a StatefulSet. "Delete": stopping it would have Kubernetes delete its claims. */
#define DC_WR_WHEN_SCALED "spec.persistentVolumeClaimRetentionPolicy.whenScaled"

/* volume: one of status.volumes. NULL, in all of them: out of memory. */

/* The ownerReferences of what goes with the restore. */
json_t *dc_wr_owners_make(const json_t *restore);
json_t *dc_wr_clone_make(const json_t *restore, const json_t *volume);
/* The claim that is filled first. The restore owns it: it goes with a restore that is given up. */
json_t *dc_wr_copy_make(const json_t *restore, const json_t *volume);
/* The claim in the end, which nobody owns. */
json_t *dc_wr_claim_make(const json_t *restore, const json_t *volume);

/* JSON Patches of a PersistentVolume. */
json_t *dc_wr_volume_policy_patch(const json_t *pv, const char *policy);
json_t *dc_wr_volume_reserve_patch(const json_t *restore, const json_t *volume,
                                   const json_t *pv);
/* After it, the volume is deleted as soon as the copy is gone. */
json_t *dc_wr_volume_drop_patch(const json_t *restore, const json_t *volume, const json_t *pv);

/* The workload as the status has it; with its namespace. */
json_t *dc_wr_workload_make(const json_t *restore);
/* A JSON Patch that gives the workload the pods of the snapshot. */
json_t *dc_wr_template_patch(const json_t *restore, const json_t *workload);
/* How many pods it is to have; of a virtual machine 1, unless it is halted. */
int64_t dc_wr_count_replicas(const json_t *workload);
/*
 * A merge patch that holds only for this version of the workload. when_scaled NULL: of its subresource scale. Else of the
 * StatefulSet itself, whose controller never sees one change without the other.
 */
json_t *dc_wr_scale_patch(const json_t *workload, int64_t replicas, const char *when_scaled);
