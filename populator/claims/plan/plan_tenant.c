// SPDX-License-Identifier: Apache-2.0
/* plan/plan_tenant.c - the claim by which a volume is made in the user's namespace. */
#include "plan/steps.h"

/*
 * This comes before any discarding, so that the hidden claim's rules decide what is reclaimed.
 */
bool plan_tenant_claim(const struct dc_observed *o, struct dc_action *a)
{
    if (o->tenant.step != DC_TENANT_MOVE && o->tenant.step != DC_TENANT_DELETE)
        return false;
    return plan_do(a, DC_ACT_TENANT_CLAIM);
}

bool plan_await_tenant(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_tenant_claim *t = &o->tenant;

    if (t->step == DC_TENANT_NONE)
        return false;
    plan_report(
        a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "Provisioning",
        "waiting for a volume that is made in namespace %s, as its storage class needs; "
        "if none comes, see why: kubectl -n %s describe pvc %s",
        t->ns, t->ns, t->name);
    return plan_do(a, t->step == DC_TENANT_CREATE ? DC_ACT_TENANT_CLAIM : DC_ACT_REST);
}
