// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/new_claim.h - the one way in which controllers create a
 * PersistentVolumeClaim.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/*
 * Create `claim`, which is stolen, with what the cluster wants of every claim:
 *
 *   - those labels and annotations of `user`, the claim for whose sake it is made, that the
 *     options or the class's templates name. user may be NULL.
 *   - the front class, if it names a source of ours or of CDI in a class without CSI.
 *   - no selected node where the provisioner would refuse one.
 *
 * The view has the kind StorageClass, and CSINode too if the claim has a selected node.
 */
void dc_create_claim(struct dc_view *view, const json_t *user, json_t *claim,
                     struct dc_outcome *out);

/*
 * A new spec.selector for a temporary copy, which matches no PV. Without it, Kubernetes could bind
 * the copy to somebody's Available PV, and deleting the copy would delete that PV (I20).
 */
json_t *dc_make_copy_selector(void);
/* Whether the PVC has any other selector. */
bool dc_claim_selects_volumes(const json_t *claim);

/* DC_BAD_INPUT: the cluster or we know by this label or annotation what a claim is. */
int dc_check_copied_key(const char *key, struct dc_err *err);
