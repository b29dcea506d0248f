// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/run_state.h - halts a VM or scales a workload to zero, and starts it again.
 *
 * The caller takes the lock in lock.h, and stores a record of how the workload runs in its own
 * status before it stops the workload. The record has the fields "replicas", "runStrategy" and
 * "whenScaled". A restarted controller can thus start the workload as it was.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/* If this StatefulSet field is "Delete", scaling to zero makes Kubernetes delete the PVCs. */
#define DC_WHEN_SCALED "spec.persistentVolumeClaimRetentionPolicy.whenScaled"
/*
 * The run strategy of a stopped VM. KubeVirt starts and stops a VM according to
 * spec.runStrategy or the older spec.running; a VM never has both.
 */
#define DC_VM_HALTED "Halted"

bool dc_workload_is_vm(const json_t *workload);
/* Returns the desired number of replicas. For a VM, that is 0 if it is halted, or else 1. */
int64_t dc_workload_count_replicas(const json_t *workload);
/* Returns true if the workload is running or will start automatically. */
bool dc_workload_is_running(const json_t *workload);

/*
 * Records the replica count and run strategy of `workload`, which may be NULL. Call it before
 * the first stop.
 */
void dc_workload_record_run_state(json_t *record, const json_t *workload);
/* Records whenScaled: Delete. Call it before every stop. */
void dc_workload_record_when_scaled(json_t *record, const json_t *workload);

/*
 * Reverts the effect of dc_workload_stop() in a manifest, unless the workload has been started
 * since. `record` may be NULL. Returns false if a VM's record lacks its run strategy.
 */
bool dc_workload_revert_stop(json_t *manifest, const json_t *record);

/* Adds one request that stops the workload, and changes whenScaled: Delete to Retain. */
void dc_workload_stop(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *workload);
/*
 * Adds one request that restores the recorded run strategy and whenScaled, and scales the
 * workload to at least `replicas`.
 */
void dc_workload_start(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *workload,
                       const json_t *record, int64_t replicas);
