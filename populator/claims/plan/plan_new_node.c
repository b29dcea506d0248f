// SPDX-License-Identifier: Apache-2.0
/* plan/plan_new_node.c - U is not to wait for a consumer: until there is a node of our choice for its volume. */
#include "plan/steps.h"

bool plan_await_new_node(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_agents *g = &o->agents;

    if (!plan_set(g->new_node)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NoNode",
                    "the claim is not to wait for a consumer, but there is no node with driver "
                    "%s%s that storage class %s allows: check %sthe driver's DaemonSet, and "
                    "allowedTopologies of the class",
                    o->class.provisioner,
                    o->class.direct ? " and a ready decant-node agent" : "",
                    o->claim.class_name, o->class.direct ? "the decant-node DaemonSet, " : "");
        return plan_do(a, DC_ACT_REST);
    }
    if (g->new_wait_ms == 0)
        return false;
    if (g->new_scheduled)
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_PASSING, "WaitForScheduler",
            "a pod uses the claim: waiting some seconds for the scheduler to choose its node");
    else
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_NORMAL, "NoAgent",
            "waiting some seconds for the decant-node agent on node %s, which suits the "
            "volume best",
            g->new_node);
    a->wait_ms = g->new_wait_ms;
    return plan_do(a, DC_ACT_REST);
}
