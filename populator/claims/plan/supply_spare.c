// SPDX-License-Identifier: Apache-2.0
/*
 * plan/supply_spare.c - takes a volume that the cache has populated in advance.
 *
 * The temporary PVC gets no volume of its own. It only reserves the spare.
 */
#include "plan/steps.h"

/*
 * Only the PV's claimRef shows who has the spare. If the response to a rebind is lost, the
 * spare's PVC may change first.
 */
bool plan_take_spare(const struct dc_observed *o, struct dc_action *a)
{
    if (o->temporary_pvc.route.supply != DC_SUPPLY_SPARE ||
        plan_text_equals(o->volume.claim_uid, o->claim.uid))
        return false;
    if (!o->cache.spare_is_available || o->temporary_pvc.deleting ||
        plan_has_source_changed(o)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NONE, "StartingOver",
                    "starting over, because the spare volume is gone or %s %s was changed",
                    o->claim.source_kind, o->claim.source_name);
        return plan_start_over(o, a);
    }
    plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Rebinding",
                "binding spare PV %s to the PVC", o->temporary_pvc.volume_name);
    return plan_choose_action(a, DC_ACT_REBIND);
}
