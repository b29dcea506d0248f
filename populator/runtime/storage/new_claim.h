// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/new_claim.h - the one way in which controllers create a
 * PersistentVolumeClaim.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/*
 * Creates a PVC, taking ownership of `claim`, after adapting it to the cluster:
 *
 *   - Labels and annotations are copied from the user's PVC `user`, which may be NULL, if the
 *     controller's options or the StorageClass's templates require them.
 *   - A PVC with a Decant or CDI source gets the front class if its StorageClass lacks CSI.
 *   - The selected node is removed if the provisioner would reject it.
 *
 * The controller must watch StorageClasses, and also CSINodes if the PVC has a selected node.
 */
void dc_create_claim(struct dc_view *view, const json_t *user, json_t *claim,
                     struct dc_outcome *out);

/* With "true", Trident frees a deleted volume at once instead of keeping it for recovery. */
#define DC_ANNOTATION_SKIP_RECOVERY "trident.netapp.io/skipRecoveryQueue"

/*
 * Like dc_create_claim(), for a volume that is deleted after it has been read, and never
 * becomes a user's.
 */
void dc_create_scratch_claim(struct dc_view *view, const json_t *user, json_t *claim,
                             struct dc_outcome *out);

/*
 * A new spec.selector for a temporary copy, which matches no PV. Without it, Kubernetes could
 * bind the copy to somebody's Available PV, and deleting the copy would delete that PV (I20).
 */
json_t *dc_make_copy_selector(void);
/* Whether the PVC has a selector other than the one from dc_make_copy_selector(). */
bool dc_claim_selects_volumes(const json_t *claim);

/*
 * Fails with DC_BAD_INPUT if a label or annotation is reserved, and must not be copied to
 * temporary PVCs.
 */
int dc_check_copied_key(const char *key, struct dc_err *err);
