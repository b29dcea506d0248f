// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/destroy.h - the only place where controllers may destroy data (I20).
 *
 * To write a PV, release it or weaken its reclaim policy, a controller needs a permit from
 * dc_judge_volume(). To delete any other object that holds data, it passes evidence that
 * identifies the object. tests/lint/destroy.sh forbids these requests in other files.
 */
#pragma once
#include "base/volume/permit.h"
#include "runtime/frame/reconciler.h"
#include "runtime/storage/kept_volume.h"

/* The justification for a deletion. Create it with one of the functions below. */
struct dc_evidence {
    enum { DC_NO_EVIDENCE, DC_WORKING_COPY, DC_OWNED_COPY, DC_USER_ORDER, DC_LABELLED } ground;
    const char *ns, *uid, *label, *value;
};

/* Decant created the object in its own namespace, for the PVC or export with this UID. */
struct dc_evidence dc_working_copy(const struct dc_view *view, const char *owner_uid);
/* The object is in Decant's own namespace, and has the controller's managed-by label. */
struct dc_evidence dc_managed_copy(const struct dc_view *view);
/* Decant created the object for `owner`, and gave it an owner reference. */
struct dc_evidence dc_owned_copy(const json_t *owner);
/*
 * Evidence that a user requested the deletion through the object `order`, such as a
 * WorkloadRestore. It covers only the object with `uid` in the same namespace. Take `uid` from
 * `order`, not from the object to delete.
 */
struct dc_evidence dc_user_order(const json_t *order, const char *uid);
/*
 * Evidence that covers the objects with this label in the namespace of `owner`, such as a
 * schedule, snapshot or restore.
 */
struct dc_evidence dc_labelled_by(const json_t *owner, const char *label, const char *value);

/*
 * Deletes an object that holds data or owns objects that do. If the evidence does not cover the
 * object, the outcome fails with DC_PRECONDITION instead.
 */
void dc_destroy(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                struct dc_evidence evidence);
/* Like dc_destroy(), but the deletion fails if the object has changed since it was read. */
void dc_destroy_unchanged(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                          struct dc_evidence evidence);

/*
 * Deletes one of Decant's PVCs, unless it has changed. `volume` is its PV, or NULL. If the
 * permit does not allow releasing the PV, this marks the PV as kept, and the next call deletes
 * the PVC.
 */
void dc_destroy_claim(struct dc_outcome *out, const json_t *claim, const json_t *volume,
                      struct dc_permit permit);

/* These fail with DC_PRECONDITION unless the permit allows the operation on this PV. */
int dc_check_may_write(const json_t *volume, struct dc_permit permit, struct dc_err *err);
int dc_check_may_bind(const json_t *volume, struct dc_permit permit, struct dc_err *err);

/* Adds the reclaim policy Delete to a patch. Returns false if the PV must not be deleted. */
bool dc_allow_deletion(struct dc_kube_patch *patch, const json_t *volume,
                       struct dc_permit permit);
/* Saves the PV's reclaim policy in an annotation, unless one has been saved already. */
void dc_save_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume);
/* Saves the PV's reclaim policy, and changes it to Retain. */
void dc_retain_volume(struct dc_kube_patch *patch, const json_t *volume);
/* Restores the saved reclaim policy, and undoes dc_keep_volume(). */
void dc_restore_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume);
/* Sets Retain, or the PV's original reclaim policy, which the caller has saved elsewhere. */
void dc_set_original_policy(struct dc_kube_patch *patch, const char *policy);

/*
 * Records why the PV is kept, and sets its reclaim policy to Retain unless it is a static PV.
 * `owner` is the "NAMESPACE/NAME" of the user's PVC, or "".
 */
void dc_keep_volume(struct dc_outcome *out, const json_t *volume, enum dc_kept_reason reason,
                    const char *owner);
/*
 * Like dc_keep_volume(), but adds to a patch. The PV must have metadata.annotations, or the
 * patch must already add them.
 */
void dc_mark_volume_kept(struct dc_kube_patch *patch, const json_t *volume,
                         enum dc_kept_reason reason, const char *owner);
