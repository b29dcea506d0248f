// SPDX-License-Identifier: Apache-2.0
/* restores/objects.h - the objects that a restore creates and changes. Pure functions. */
#pragma once
#include "base/text/json.h"
#include "base/volume/permit.h"
#include "kube/resource.h"
#include "restores/plan.h"
#include "workloads/run_state.h"

/* --- objects.c: PVCs, PVs and workloads --- */

/*
 * Holds the restore's UID. It is a label on temporary PVCs, restored PVCs and the undo
 * snapshot, and an annotation on a workload that the restore created.
 */
#define DC_WR_LABEL_UID DC_PROTECTION_GROUP "/restore-uid"
/* Keeps a WorkloadRestore until it has finished or rolled back. */
#define DC_WR_FINALIZER DC_PROTECTION_GROUP "/restore"

/* Whether the restore is new, in progress, or still holds the lock or our finalizer. */
bool dc_wr_is_active(const json_t *restore);
/* Whether spec.undo asks for the old PVs to be kept. */
bool dc_wr_keeps_old_volumes(const json_t *restore);
/* Returns the kind that populates the temporary PVCs: Import for a backup, or else Clone. */
enum dc_kube_kind dc_wr_get_source_kind(const json_t *restore);

/*
 * In the functions below, `volume` is an entry of status.volumes, and a NULL result means that
 * it lacks a field.
 */

/* Builds the ownerReferences for objects that are deleted with the restore. */
json_t *dc_wr_build_owner_references(const json_t *restore);
/* Builds the Clone or Import of a temporary PVC. */
json_t *dc_wr_build_source(const json_t *restore, const json_t *volume, const json_t *snapshot);
/*
 * Builds the temporary PVC into which the snapshot is copied. The restore owns it, so
 * cancelling the restore deletes it.
 */
json_t *dc_wr_build_temporary_pvc(const json_t *restore, const json_t *volume);

/* These functions build JSON Patches for a PV. */
json_t *dc_wr_volume_policy_patch(const json_t *pv, const char *policy);
json_t *dc_wr_volume_reserve_patch(const json_t *restore, const json_t *volume,
                                   const json_t *pv);
/*
 * Builds a patch that makes Kubernetes delete the PV once its temporary PVC is gone. If the
 * permit forbids that, the PV is released and recorded as kept. With `asks_agents`, it is
 * deleted only if the agents have no record that a user's PVC has had it.
 */
json_t *dc_wr_build_pv_deletion_patch(const json_t *restore, const json_t *volume,
                                      const json_t *pv, struct dc_permit permit,
                                      bool asks_agents);

/* Builds the workload from status.workload, in the restore's namespace. */
json_t *dc_wr_build_workload(const json_t *restore);

/* --- final_pvc.c --- */

/* Builds the PVC that gets the new PV. Returns NULL if `volume` lacks its spec. */
json_t *dc_wr_build_final_pvc(const json_t *restore, const json_t *volume);

/* --- strip_metadata.c: removing metadata that other controllers would act on --- */

/* Removes metadata that would get the PVC populated, pruned or treated as temporary. */
void dc_wr_strip_controller_metadata(json_t *claim);
/*
 * Removes tracking metadata from a renamed PVC or workload, so that the tool that created the
 * original does not prune the copy.
 */
void dc_wr_strip_tracking_metadata(json_t *object);

/* --- vm.c: redefining and copying a VM --- */

/*
 * Builds a JSON Patch that gives the VM the spec of `wanted`, except for the run state. Returns
 * NULL if `wanted` has no spec.
 */
json_t *dc_wr_build_vm_spec_patch(const json_t *vm, const json_t *wanted);
bool dc_wr_vm_has_spec(const json_t *vm, const json_t *wanted);

/* Builds a merge patch that makes the VM the owner of this resourceVersion of `object`. */
json_t *dc_wr_build_vm_owner_patch(const json_t *vm, const json_t *object);

/* Sets a VM manifest to the stopped state. Returns false if it has no spec. */
bool dc_wr_halt_vm_manifest(json_t *vm);
/*
 * Removes unique identifiers from a VM manifest, so that the copy can run beside the original.
 */
void dc_wr_clear_vm_identity(json_t *vm);

/* --- vm_storage.c: a VM's DataVolumes, and the PVC with its TPM and UEFI state --- */

/*
 * KubeVirt creates a template's missing DataVolume only if the source still exists and may be
 * cloned, but adopts an existing DataVolume unconditionally. For TPM and UEFI state, it uses
 * the first PVC that it finds with the label DC_WORKLOAD_LABEL_STATE_OF.
 */

/*
 * `volume` is an entry of status.volumes. Functions that build an object or a patch return NULL
 * if the status lacks a field that they need.
 */

/* Returns the volume's entry in the restored VM's dataVolumeTemplates (borrowed), or NULL. */
const json_t *dc_wr_find_data_volume_template(const json_t *restore, const json_t *volume);
/* Builds a DataVolume that adopts the restored PVC instead of importing its source. */
json_t *dc_wr_build_data_volume(const json_t *template);
/*
 * Builds a merge patch that makes an existing DataVolume adopt the restored PVC instead of
 * recreating its own.
 */
json_t *dc_wr_data_volume_patch(const json_t *data_volume);

/*
 * Returns true if `claim` stores a VM's TPM and UEFI state, and the restore puts that state in
 * a different PVC.
 */
bool dc_wr_is_outdated_state_pvc(const json_t *restore, const json_t *claim);
/*
 * Returns true if `claim` stores the VM's TPM and UEFI state but has no owner, so it would
 * outlive the VM.
 */
bool dc_wr_is_unowned_state_pvc(const json_t *claim, const json_t *vm);
/* Returns the state label that an undo has yet to put back on `claim`, or NULL. */
const char *dc_wr_find_missing_state_label(const json_t *volume, const json_t *claim);
/*
 * Builds a merge patch that sets the label by which KubeVirt finds a VM's state PVC, or removes
 * it if `vm` is NULL.
 */
json_t *dc_wr_state_label_patch(const json_t *claim, const char *vm);

/* --- vm_revisions.c: a VM's instance type and preference --- */

/*
 * KubeVirt rejects a VM that references a missing ControllerRevision, so the revisions are
 * created first. The restore owns them until it hands them to the VM.
 */

/*
 * Lists the ControllerRevisions to create in status.revisions, and references them in
 * status.workload. `vm` is the existing VM or NULL; a revision that it already uses is reused.
 * Returns false if the VM's manifest is malformed.
 */
bool dc_wr_add_revisions(json_t *status, const json_t *snapshot, const json_t *vm);

/* Compares status.revisions with `existing`, which maps names to ControllerRevisions. */
enum dc_wr_revisions dc_wr_revisions_state(const json_t *restore, const json_t *existing,
                                           const json_t *vm);

/* Builds the ControllerRevision for an entry of status.revisions. */
json_t *dc_wr_build_revision(const json_t *restore, const json_t *revision);
