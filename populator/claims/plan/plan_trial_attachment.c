// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_trial_attachment.c - attaches a volume to any node, only to see that it is usable.
 */
#include "plan/steps.h"

static bool choose_node(const struct dc_observed *o, struct dc_action *a)
{
    if (plan_set(o->agents.fit_node))
        return plan_record(o->agents.fit_node, o->hidden.generation + 1, a);
    if (plan_await_zone(o, a))
        return true;
    if (o->agents.stranded) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                    "no node is left that can reach PV %s; starting over with another volume",
                    o->hidden.volume_name);
        return plan_discard(o, a);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "NoNode",
                "waiting for a node that can attach PV %s, which shows that it is usable",
                o->hidden.volume_name);
    return plan_do(a, DC_ACT_REST);
}

bool plan_attach_anywhere(const struct dc_observed *o, struct dc_action *a)
{
    if (!plan_set(o->hidden.node) || o->agents.fill_node_gone)
        return choose_node(o, a);
    return plan_attach(o, a);
}
