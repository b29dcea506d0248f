// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/quota.h - applies a namespace's storage limits where Kubernetes cannot.
 *
 * Kubernetes charges a PVC for the size and the StorageClass in its spec. It does not see that
 * a restore gets a larger PV, or that a front class uses the storage of the class behind it.
 */
#pragma once
#include "runtime/frame/view.h"

/*
 * Whether the PVC may get a PV of this size. False while quotas or LimitRanges are not known.
 */
bool dc_quota_allows_size(struct dc_view *v, const json_t *claim, uint64_t bytes);

/*
 * Checks an unbound PVC against the quotas of the real StorageClass to which its front class
 * delegates. Fails with DC_DENIED if it exceeds one, or DC_UNAVAILABLE if the quotas have not
 * been listed yet.
 */
int dc_check_front_quota(struct dc_view *v, const json_t *claim, struct dc_err *err);

/* Arrays of PVCs. Each may be NULL. */
struct dc_claim_changes {
    const json_t *created;
    const json_t *deleted[2];
};
/*
 * Fails with DC_PRECONDITION if the created PVCs together exceed what is left of one of the
 * ResourceQuotas in `quotas` after the deletions.
 */
int dc_check_quotas_for_changes(const json_t *quotas, const struct dc_claim_changes *changes,
                                struct dc_err *err);
