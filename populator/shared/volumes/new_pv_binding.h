// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/new_pv_binding.h - ensures that a temporary PVC binds only to a newly
 * provisioned PV.
 *
 * kube-controller-manager triggers provisioning only if no Available PV of the StorageClass is
 * large enough (pkg/controller/volume/persistentvolume/pv_controller.go, syncUnboundClaim).
 * With WaitForFirstConsumer, it leaves Available PVs to the scheduler. Two annotations bypass
 * this: bind-completed stops the search for a PV, and storage-provisioner is all that a
 * provisioner needs in order to act.
 *
 * If an existing PV could be taken, the temporary PVC gets both annotations. Once its own PV
 * exists, bind-completed is replaced by spec.volumeName.
 *
 * Otherwise it gets only storage-provisioner, which saves the wait for kube-controller-manager
 * to add it (pv_controller_base.go, setClaimProvisioner). This is skipped for StorageClasses
 * with Retain, where a PV that is provisioned in vain would be left behind.
 *
 * With only bind-completed, a temporary PVC waits for an upload without a PV. It gets
 * storage-provisioner when the upload starts.
 *
 * A PV that becomes Available at just that moment, or is pre-bound by name, can still be bound.
 * Such a PV is "returned": it is reserved for a PVC that never exists, so that deleting the
 * temporary PVC does not reclaim it, and is made Available again afterwards.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "runtime/frame/reconciler.h"

/* Returns whether Kubernetes could bind a new PVC of this StorageClass to an existing PV. */
bool dc_could_bind_existing_pv(struct dc_view *view, const char *class);
/* Returns whether an unused PV of this StorageClass would be retained rather than deleted. */
bool dc_new_volume_is_retained(struct dc_view *view, const char *class);

/*
 * Adds the annotations that keep a new PVC from binding to an existing PV. If `provisioner` is
 * NULL, provisioning waits for dc_request_provisioning().
 */
void dc_annotate_for_new_volume(json_t *annotations, const char *provisioner);
/* Adds the storage-provisioner annotations, which start provisioning. */
void dc_annotate_provisioner(json_t *annotations, const char *provisioner);
/* Returns whether provisioning has not been requested for the PVC yet. */
bool dc_new_volume_is_deferred(const json_t *claim);
/* Patches a PVC whose provisioning was deferred, so that provisioning starts. */
void dc_request_provisioning(const json_t *claim, const char *provisioner,
                             struct dc_outcome *out);
/* Returns whether the PVC has the bind-completed annotation but no volumeName yet. */
bool dc_new_volume_is_awaited(const json_t *claim);
/* Returns the PV whose claimRef has this PVC's UID, or NULL if there is none yet. */
const json_t *dc_new_volume_find(struct dc_view *view, const json_t *claim);
/*
 * Sets the PVC's volumeName and removes its bind-completed annotation, so that Kubernetes binds
 * it.
 */
void dc_new_volume_bind(const json_t *claim, const json_t *volume, struct dc_outcome *out);

/*
 * The PVs that earlier temporary PVCs of the PVC with this UID have left behind, as an array.
 */
const json_t *dc_find_earlier_volumes(struct dc_view *view, const char *claim_uid);
/*
 * Adds operations to `patch` that point the PV's claimRef at `claim`, provided that the PV is
 * unchanged.
 */
void dc_patch_claim_ref(struct dc_kube_patch *patch, const json_t *volume, const json_t *claim);

/*
 * Whether a static PV that an attempt has released can serve the next attempt for the same PVC.
 */
bool dc_static_volume_is_reusable(const json_t *volume);
/*
 * Chooses a static PV for a PVC: one left by an earlier attempt, or else the smallest Available
 * PV that is labelled as fillable and fits. Returns its name, or "".
 */
const char *dc_find_fillable_static_pv(struct dc_view *view, const char *class,
                                       const json_t *claim);

/* Returns whether ReadOnlyMany is the only access mode of a PVC or PV. */
bool dc_is_read_only(const json_t *object);
/* Returns a new claimRef for the PVC. */
json_t *dc_make_claim_ref(const json_t *claim);

/*
 * Returns whether the PVC is bound to a PV that is not meant for it. A PVC that uses a static
 * PV needs one with DC_LABEL_FILLABLE, and any other PVC needs a PV that was provisioned for
 * it.
 */
bool dc_volume_is_foreign(const json_t *volume, const json_t *claim);
/*
 * Returns whether dc_return_foreign_volume() has reserved this PV. If so, `*ret_uid` points to
 * the UID of the user's PVC, inside `volume`.
 */
bool dc_volume_is_returned(const json_t *volume, const char *volumes_ns, const char **ret_uid);
/*
 * Unbinds a wrongly bound PV from the temporary PVC, and reserves it under a placeholder name
 * that contains `uid`. dc_volume_clear_reservation() removes the reservation.
 */
void dc_return_foreign_volume(const json_t *volume, const json_t *claim, const char *uid,
                              struct dc_outcome *out);
void dc_volume_clear_reservation(const json_t *volume, struct dc_outcome *out);

/* Returns the PV that dc_return_foreign_volume() has reserved under this PVC UID, or NULL. */
const json_t *dc_volume_find_returned(struct dc_view *view, const char *uid);
