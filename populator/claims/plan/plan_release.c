// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_release.c - Decant is being uninstalled: claims that are not filled are let go of.
 *
 * Without a controller nobody could delete a claim that has our finalizer, nor the namespace of hidden
 * claims. A volume that is filled already goes to its claim in the usual way.
 */
#include "plan/steps.h"

/* The cluster has bound it, or is about to: what is left to do there takes a moment. */
static bool is_filled(const struct dc_observed *o)
{
    const struct dc_obs_claim *u = &o->claim;

    return plan_set(u->volume_name) || u->lost || plan_same(o->volume.claim_uid, u->uid) ||
           (o->hidden.ours && plan_set(o->hidden.populated));
}

bool plan_release(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->releasing || is_filled(o))
        return false;
    plan_report(
        a, DC_PHASE_Pending, DC_EVENT_WARNING, "Uninstalling",
        "Decant is being uninstalled: nothing fills this claim until it is installed again; "
        "then it starts over");
    if (plan_discard(o, a))
        return true;
    return plan_do(a, o->claim.finalizer ? DC_ACT_DROP_FINALIZER : DC_ACT_FORGET);
}
