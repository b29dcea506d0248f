// SPDX-License-Identifier: Apache-2.0
/*
 * agents/quota.h - applies a namespace's storage limits where Kubernetes cannot.
 *
 * Kubernetes charges a PVC for the size and the StorageClass in its spec. It does not see that a
 * restore gets a larger PV, or that a front class uses the storage of the class behind it.
 */
#pragma once
#include "runtime/frame/view.h"

/* Whether the PVC may get a PV of this size. False while quotas or LimitRanges are not known. */
bool dc_quota_allows_size(struct dc_view *v, const json_t *claim, uint64_t bytes);

/*
 * Fails unless this PVC, which has no volume yet, fits the quotas of the class behind its front
 * class. DC_DENIED: it does not fit. DC_UNAVAILABLE: the quotas are not known yet.
 */
int dc_check_front_quota(struct dc_view *v, const json_t *claim, struct dc_err *err);
