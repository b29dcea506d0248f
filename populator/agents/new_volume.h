// SPDX-License-Identifier: Apache-2.0
/*
 * agents/new_volume.h - a hidden claim gets a volume that was made for it, and no other.
 *
 * kube-controller-manager has a volume made only when no Available one of the class is large enough
 * (pkg/controller/volume/persistentvolume/pv_controller.go, syncUnboundClaim); in classes that wait
 * for a consumer it leaves such volumes to the scheduler. It looks for none, though, for a claim that
 * has been bound before, and provisioners ask for the annotation storage-provisioner alone. So where a
 * volume could be taken, the hidden claim is made with the marks of both, and when its own volume is
 * there, the claim names that in place of the marks.
 *
 * Where none could be taken, it has the second mark alone: the provisioner need not wait for
 * kube-controller-manager to write it (pv_controller_base.go, setClaimProvisioner). Not in a class that retains its
 * volumes, as one that is made in vain would stay there.
 *
 * With the first of these marks alone a hidden claim waits for an upload, without a volume; it gets the other one when
 * somebody sends.
 *
 * What becomes Available just then, or is reserved for the hidden claim by name, may be bound to it all
 * the same. Such a volume is given back: it is reserved for a claim that never exists, so that nothing is
 * reclaimed when the hidden claim goes, and free again after that.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "runtime/frame/reconciler.h"

/* Whether Kubernetes could bind a new claim of this class to a volume that is there. */
bool dc_new_volume_at_risk(struct dc_view *view, const char *class);
/* Whether a volume of this class stays when its claim is bound to another one. */
bool dc_new_volume_is_retained(struct dc_view *view, const char *class);

/*
 * Put the marks on the annotations of a claim that is to be made. provisioner NULL: it has no volume made before
 * dc_new_volume_ask(). False: out of memory.
 */
bool dc_new_volume_mark(json_t *annotations, const char *provisioner);
/* The second mark alone. False: out of memory. */
bool dc_new_volume_announce(json_t *annotations, const char *provisioner);
/* No volume is made for it yet. */
bool dc_new_volume_is_deferred(const json_t *claim);
/* Patch such a claim so that one is. */
void dc_new_volume_ask(const json_t *claim, const char *provisioner, struct dc_outcome *out);
/* The claim carries them still. */
bool dc_new_volume_is_awaited(const json_t *claim);
/* The volume that was made for a claim with the marks; NULL: none yet. */
const json_t *dc_new_volume_find(struct dc_view *view, const json_t *claim);
/* Patch the claim so that it names that volume. */
void dc_new_volume_bind(const json_t *claim, const json_t *volume, struct dc_outcome *out);

/* The PVs that earlier temporary PVCs of the PVC with this UID have left behind, as an array. */
const json_t *dc_find_earlier_volumes(struct dc_view *view, const char *claim_uid);
/* Adds to a patch that the PV, if it is unchanged, is reserved for this PVC. */
void dc_volume_move(struct dc_kube_patch *patch, const json_t *volume, const json_t *claim);

/* Whether a static PV that an attempt has released can serve the next attempt for the same PVC. */
bool dc_static_volume_is_reusable(const json_t *volume);
/* Such a PV, or else the smallest fillable one of the class that is free and fits, or else "". */
const char *dc_marked_volume_find(struct dc_view *view, const char *class, const json_t *claim);

/* Whether the only access mode of a claim or a volume is ReadOnlyMany. */
bool dc_is_read_only(const json_t *object);
/* A new claimRef that names the claim; NULL: out of memory. */
json_t *dc_claim_ref(const json_t *claim);

/* Whether the claim is bound to a volume that was neither made nor marked for it. */
bool dc_volume_is_foreign(const json_t *volume, const json_t *claim);
/* Whether the volume was given back by a hidden claim; then *ret_uid is the UID of its claim, borrowed. */
bool dc_volume_is_returned(const json_t *volume, const char *volumes_ns, const char **ret_uid);
/* Take the volume from a hidden claim and reserve it for the user's claim with this UID; end that reservation. */
void dc_volume_return(const json_t *volume, const json_t *claim, const char *uid,
                      struct dc_outcome *out);
void dc_volume_free(const json_t *volume, struct dc_outcome *out);

/* The volume that was given back for the claim with this UID and is still reserved; NULL: none. */
const json_t *dc_volume_find_returned(struct dc_view *view, const char *uid);
