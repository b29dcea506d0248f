// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/clone_source_pvc.h - the temporary PVC from which a clone reads when it cannot
 * use the source PVC itself.
 *
 * There are two kinds. For a snapshot or a PVC in use, the CSI driver restores a scratch volume
 * from Decant's snapshot. For a worker pod, which can mount only PVCs of its own namespace, a
 * "duplicate PV" points to the source's existing storage, without provisioning or deleting
 * anything. Some drivers destroy the volume when such a duplicate is deleted, so it is created
 * and deleted only here.
 *
 * Both are named after the user's PVC, so at most one exists. They have no finalizer, and are
 * recognised by name and by Decant's usual labels.
 */
#pragma once
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "runtime/frame/view.h"
#include "runtime/move_names.h"
#include "runtime/names.h"
#include "runtime/storage/destroy.h"

/* Formats the name of the temporary source PVC, "source-<uid>", and returns `ret`. */
const char *dc_copy_source_name(const char *uid, char ret[DC_SHARED_SNAPSHOT_NAME_SIZE]);
/*
 * Returns whether `claim` is a temporary source PVC. If so, sets `*ret` to the UID of the
 * user's PVC.
 */
bool dc_copy_source_is_ours(const json_t *claim, const char *volumes_ns, const char **ret);

/*
 * Returns whether the source PV is a writable scratch volume that was restored for this copy,
 * and so may be modified.
 */
bool dc_copy_source_is_temporary(const json_t *volume, const char *volumes_ns);

struct dc_copy_source_spec {
    const char *volumes_ns, *uid;
    const char *snapshot; /* The name of Decant's VolumeSnapshot to restore. */
    const char *origin;   /* The UID of the user's source PVC or snapshot. */
    const char *class;
    /*
     * If not NULL, the PVC is annotated so that it binds only to a new PV from this
     * provisioner.
     */
    const char *provisioner;
    const char *node; /* The node that must be able to reach the volume, or "" for any. */
    /*
     * To mount the snapshot in place (a read-only view): the name of the PV that it was taken
     * of. Otherwise NULL.
     */
    const char *view_of;
    bool block;
    uint64_t bytes;
};
/* Returns a new PVC that restores the snapshot, or NULL if `spec` lacks a name. */
json_t *dc_copy_source_make(const struct dc_copy_source_spec *spec);

#define DC_DUPLICATE_PV_PREFIX "decant-"
/* The buffer size for the name of a duplicate PV, "decant-source-<uid>". */
#define DC_DUPLICATE_PV_NAME_SIZE (DC_UID_SIZE + 16)
const char *dc_duplicate_pv_name(const char *uid, char ret[DC_DUPLICATE_PV_NAME_SIZE]);
/*
 * If `volume` is Decant's duplicate PV for a user's storage, returns the original PV's name.
 * Otherwise returns "".
 */
const char *dc_duplicate_pv_of(const json_t *volume);

/*
 * Whether deleting a duplicate PV is known or declared to harm the storage of this PV, which
 * may itself be one. Whether one may be created is a stricter question: see permitted_routes.h.
 */
bool dc_volume_forbids_duplicates(struct dc_view *view, const json_t *volume);

/*
 * Deletes a duplicate PV. If that would harm its storage, the PV loses Decant's labels instead,
 * and is kept for an administrator.
 */
void dc_duplicate_pv_remove(struct dc_view *view, const json_t *volume,
                            struct dc_evidence evidence, struct dc_outcome *out);

/*
 * Whether the harmful deletion of a duplicate PV has been requested, and is held up only by
 * this PVC, which therefore must not be deleted.
 */
bool dc_claim_shields_volume(struct dc_view *view, const json_t *claim);

struct dc_duplicate_pv_spec {
    const json_t *origin; /* The user's PV, whose storage the new PV points to. */
    const char *volumes_ns;
    /* The name of the new PVC. The PV gets the same name, prefixed with "decant-". */
    const char *claim;
    const char *label, *value; /* A label that identifies the owner of the new PV. */
    bool is_established;       /* See permitted_routes.h. */
};
/* Fails with DC_PRECONDITION unless dc_may_duplicate_volume() permits it. */
int dc_duplicate_pv_make(struct dc_view *view, const struct dc_duplicate_pv_spec *spec,
                         json_t **ret, struct dc_err *err);
json_t *dc_duplicate_pv_make_claim(const struct dc_duplicate_pv_spec *spec);

/*
 * Builds a placeholder: a PVC like that of a duplicate PV, which stays Pending. Where
 * duplicates are forbidden, it owns a worker pod's objects, including the snapshot that the pod
 * reads.
 */
json_t *dc_placeholder_make(const struct dc_duplicate_pv_spec *spec);
/* Returns the UID of the PV that a placeholder stands for, or NULL for any other PVC. */
const char *dc_placeholder_get_origin(const json_t *claim);
