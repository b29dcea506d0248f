// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/new_claim.h - the one way in which controllers create a
 * PersistentVolumeClaim.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/storage/claim_selector.h"

/*
 * Creates a PVC, taking ownership of `claim`, after adapting it to the cluster:
 *
 *   - Labels and annotations are copied from the user's PVC `user`, which may be NULL, if the
 *     controller's options or the StorageClass's templates require them.
 *   - A PVC with a Decant or CDI source gets a selector that excludes existing PVs, and the
 *     front class if its StorageClass lacks CSI.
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
 * Fails with DC_BAD_INPUT if a label or annotation is reserved, and must not be copied to
 * temporary PVCs.
 */
int dc_check_copied_key(const char *key, struct dc_err *err);
/*
 * Whether this key of a PVC's "labels" or "annotations" is copied because the class reads it.
 */
bool dc_is_key_copied_for_class(const json_t *class, const char *where, const char *key);
