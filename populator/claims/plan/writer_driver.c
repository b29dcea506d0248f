// SPDX-License-Identifier: Apache-2.0
/*
 * plan/writer_driver.c - the CSI driver writes the data when it provisions the volume.
 *
 * Bound does not mean copied. Longhorn, for one, copies in the background and makes only the
 * attachment wait. Such a volume is attached once before anything that it came from is deleted.
 */
#include "plan/steps.h"

static bool choose_node(const struct dc_observed *o, struct dc_action *a)
{
    if (plan_set(o->agents.fit_node))
        return plan_record(o->agents.fit_node, o->hidden.generation + 1, a);
    if (plan_await_zone(o, a))
        return true;
    if (o->agents.stranded) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
            "no node is left that can reach volume %s; starting over with another volume",
            o->hidden.volume_name);
        return plan_discard(o, a);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "NoNode",
                "waiting for a node that can attach PV %s, which shows that the driver's copy "
                "is complete",
                o->hidden.volume_name);
    return plan_do(a, DC_ACT_REST);
}

bool plan_write_by_driver(const struct dc_observed *o, struct dc_action *a)
{
    if (o->attachment.awaits_copy) {
        if (!plan_set(o->hidden.node) || o->agents.fill_node_gone)
            return choose_node(o, a);
        if (plan_attach(o, a))
            return true;
    }
    plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Cloned",
                "the driver has made volume %s from the source (csi: %s)",
                o->hidden.volume_name, o->hidden.why);
    return plan_record_done(o, a);
}
