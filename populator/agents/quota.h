// SPDX-License-Identifier: Apache-2.0
/*
 * agents/quota.h - whether a PVC may get a larger PV than it requests.
 *
 * Kubernetes charges a namespace only for what its PVCs request, so it cannot enforce this.
 */
#pragma once

#include "runtime/frame/view.h"

/* By the namespace's ResourceQuotas and LimitRanges. False while these are not known. */
bool dc_quota_allows_size(struct dc_view *v, const json_t *claim, uint64_t bytes);
