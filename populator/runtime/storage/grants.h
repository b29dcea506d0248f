// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/grants.h - evaluates a ReferenceGrant (Gateway API v1beta1). */
#pragma once
#include "base/text/json.h"
#include "kube/resource.h"

/*
 * Whether the ReferenceGrant lets PVCs or Clones in namespace `from` use the PVC,
 * VolumeSnapshot or DataSource `name`.
 */
bool dc_grant_allows_clone(const json_t *grant, const char *from, enum dc_kube_kind kind,
                           const char *name);
