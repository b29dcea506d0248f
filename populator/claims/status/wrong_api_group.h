// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/wrong_api_group.h - warns about PVCs whose dataSourceRef has the wrong API
 * group.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_wrong_group_reconciler;

/*
 * Counts the PVCs with a wrong API group in dataSourceRef, and those that were bound after
 * Kubernetes ignored their data source.
 */
size_t dc_count_misconfigured_claims(struct dc_view *view);
