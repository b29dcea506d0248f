// SPDX-License-Identifier: Apache-2.0
/*
 * plan/supply_static.c - uses a PV that an administrator has labelled as fillable.
 *
 * A PV that was written is never made Available again, since another tenant could get it. The
 * next attempt for the same PVC reuses it, so that retries do not drain the pool.
 */
#include "plan/steps.h"

bool plan_await_fillable_volume(const struct dc_observed *o, struct dc_action *a)
{
    if (a->route.supply != DC_SUPPLY_STATIC || plan_has_text(o->class.fillable_volume))
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NoMarkedVolume",
                "waiting for an Available PV of StorageClass %s that fits the PVC and may be "
                "overwritten; an administrator can allow that with: kubectl label pv NAME "
                "populator.cdi.kubevirt.io/fillable=true",
                o->claim.class_name);
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_acquire_static(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_volume *v = &o->volume;

    if (v->reusable)
        return plan_choose_action(a, DC_ACT_REUSE_VOLUME);
    if (v->exists &&
        (!plan_has_text(v->claim_uid) || plan_text_equals(v->claim_uid, o->temporary_pvc.uid)))
        return plan_acquire_provisioned(o, a);
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "StartingOver",
                "starting over, because the labelled PV was deleted or bound to another PVC");
    return plan_start_over(o, a);
}
