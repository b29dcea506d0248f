// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/front_quota.h - applies the quota of a StorageClass to PVCs of its front class.
 *
 * Kubernetes counts a PVC under the class in its spec, so it does not see that these PVCs use
 * storage of the class behind the front class.
 */
#pragma once
#include "runtime/frame/view.h"

/* How soon to check again after a failure. No change announces that quotas have become readable. */
#define DC_FRONT_QUOTA_RECHECK_MS 10000

/*
 * Fail unless this PVC, which has no volume yet, may get one. A PVC that is not in a front class
 * always may. The view has the kinds PersistentVolumeClaim, StorageClass and ResourceQuota.
 */
int dc_check_front_quota(struct dc_view *view, const json_t *claim, struct dc_err *err);
