// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_quota.h - holds back actions for which the namespace has no quota.
 *
 * Adding up a namespace's PVCs is expensive, so it is done only for actions that need quota.
 */
#pragma once
#include "plan/plan.h"

/*
 * How soon to check the quota again. No watch event signals that quotas have become readable.
 */
#define DC_QUOTA_RECHECK_MS 10000

/* Whether the action allocates storage for a PVC that has none yet. */
bool dc_plan_needs_quota(const struct dc_observed *o, const struct dc_action *a);
/* Adds cause and remedy to the report if the API server has refused a proxy PVC for a quota. */
void dc_plan_explain_quota(const struct dc_observed *o, const char *refusal,
                           struct dc_action *a);
