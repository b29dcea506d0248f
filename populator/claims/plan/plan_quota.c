// SPDX-License-Identifier: Apache-2.0
/* plan/plan_quota.c - decides which actions need quota, and reports the wait for it. */
#include "plan/plan_quota.h"

#include "plan/steps.h"

bool dc_plan_needs_quota(const struct dc_observed *o, const struct dc_action *a)
{
    static const bool allocates[DC_ACT_COUNT] = {
        [DC_ACT_CREATE_TEMPORARY_PVC] = true, [DC_ACT_ASK_CACHE] = true,
        [DC_ACT_SHARE_SNAPSHOT] = true,       [DC_ACT_CREATE_COPY_SOURCE] = true,
        [DC_ACT_CREATE_DUPLICATE_PV] = true,  [DC_ACT_CLONE_DEVICE] = true,
    };

    return allocates[a->kind] && !o->temporary_pvc.exists;
}

void plan_await_quota(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->quota_problem || !dc_plan_needs_quota(o, a))
        return;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "WaitingForQuota", "%.500s",
                o->quota_problem);
    a->kind = DC_ACT_REST;
    a->wait_ms = DC_QUOTA_RECHECK_MS;
}

void dc_plan_explain_quota(const struct dc_observed *o, const char *refusal,
                           struct dc_action *a)
{
    /* Not our text: the API server's quota plugin has no reason of its own. */
    const char *details = strstr(refusal, "exceeded quota");

    if (a->kind == DC_ACT_CREATE_PROXY && details)
        plan_report(a, a->report.phase, a->report.event, a->report.reason,
                    "the StorageClass needs a second PVC in namespace %s while the volume is "
                    "provisioned. Raise the quota by one PVC; Decant then retries: %.350s",
                    o->proxy.ns, details);
}
