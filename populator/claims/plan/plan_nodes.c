// SPDX-License-Identifier: Apache-2.0
/* plan/plan_nodes.c - waits for suitable nodes, and plans copies between two nodes. */
#include "base/num.h"
#include "plan/steps.h"

/* --- Nodes that Decant chooses --- */

bool plan_await_new_node(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_agents *g = &o->agents;

    if (!plan_has_text(g->new_node)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NoNode",
                    "the PVC is to be populated immediately, but there is no node with driver "
                    "%s%s that StorageClass %s allows: check %s%sthe driver's DaemonSet, and "
                    "allowedTopologies of the class",
                    o->class.provisioner,
                    o->class.direct ? " and a ready decant-node agent" : "",
                    o->claim.class_name, o->class.direct ? o->agents.name : "",
                    o->class.direct ? ", " : "");
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (g->new_wait_ms == 0)
        return false;
    if (g->new_scheduled)
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_TRANSIENT, "WaitForScheduler",
            "a pod uses the PVC: waiting a few seconds for the scheduler to choose its node");
    else
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "NoAgent",
                    "waiting a few seconds for the decant-node agent on node %s, which is the "
                    "preferred node for the volume",
                    g->new_node);
    a->wait_ms = g->new_wait_ms;
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_leave_deleted_node(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->agents.selected_node_gone)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                "node %s, which the scheduler chose, is gone; asking it for another one",
                o->claim.selected_node);
    return plan_choose_action(a, DC_ACT_STRIP_NODE);
}

/*
 * No watch event signals that a new node's startup period has ended, so poll at this interval.
 */
#define ZONE_POLL_MS 30000u

bool plan_await_zone(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->agents.zone_is_empty)
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "WaitingForNode",
                "PV %s is intact, but its zone has no ready node. Add a node that matches the "
                "PV's nodeAffinity; Decant then continues",
                o->temporary_pvc.volume_name);
    a->wait_ms = ZONE_POLL_MS;
    return plan_choose_action(a, DC_ACT_REST);
}

void plan_add_placement_hint(const struct dc_observed *o, struct dc_action *a)
{
    static const char *const reasons[] = {"NoAgent", "NoNode", "DriverNotDirect",
                                          "WorkerUnschedulable"};
    const struct dc_report was = a->report;

    for (size_t i = 0; o->has_node_restrictions && i < DC_LEN(reasons); i++)
        if (plan_text_equals(was.reason, reasons[i]))
            plan_report(a, was.phase, was.event, was.reason,
                        "%.500s; volumes are populated only on nodes that spec.workload of the "
                        "CDI object allows",
                        was.message);
}

/* --- A copy between two nodes --- */

/*
 * In a copy between nodes, one agent serves the source and the other reads it.
 *
 * Both nodes and the generation are recorded on the temporary PVC before any agent is called.
 * START_FILL starts both jobs with that generation. The serving job is stopped before the
 * attempt ends in any way, so the source never stays mounted.
 */

bool plan_remote_copy(const struct dc_observed *o, struct dc_action *a)
{
    if (!plan_has_text(o->agents.volume_only_node))
        return false;
    a->source_node = o->agents.source_node;
    if (plan_has_text(a->source_node))
        return plan_record_fill(o->agents.volume_only_node, o->temporary_pvc.generation + 1, a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "CloneSourceElsewhere",
                "no decant-node agent is ready on a node that reaches PV %s, which must be "
                "copied to PV %s: check %s",
                o->temporary_pvc.copied, o->temporary_pvc.volume_name, o->agents.name);
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_await_source_agent(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_second_agent *l = &o->second_agent;

    if (!plan_has_text(l->node) || l->agent)
        return false;
    a->source_node = o->agents.source_node;
    if (l->gone && plan_has_text(a->source_node))
        return plan_record_fill(o->temporary_pvc.node, o->temporary_pvc.generation + 1, a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentLost",
                "waiting for the decant-node agent on node %s, from which PV %s is copied: it "
                "is not ready; %s",
                l->node, o->temporary_pvc.copied,
                l->gone ? "restart the agent or its node" : plan_agent_advice(l->down));
    if (l->gone)
        plan_advise_owner(o, a, ", or delete the PVC if the volume was lost with its node");
    return plan_choose_action(a, DC_ACT_REST);
}

/*
 * Stops the agent that waited for an upload. It has no volume, so it is skipped if it is not
 * ready.
 */
static bool stop_waiting_agent(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_second_agent *l = &o->second_agent;

    if (!l->agent ||
        (!plan_has_text(o->temporary_pvc.volume_name) && !o->temporary_pvc.awaits_volume_name))
        return false;
    if (l->contact_failures > 0) {
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "AgentUnreachable",
                    "the decant-node agent on node %s, which was waiting for the upload, does "
                    "not answer; retrying automatically (%s)",
                    l->node, l->message);
        if (plan_must_wait(o, l->at_ms, dc_plan_backoff_ms(l->contact_failures, o->jitter), a))
            return true;
    }
    a->node = l->node;
    a->generation = o->temporary_pvc.generation;
    return plan_choose_action(a, DC_ACT_END_SECOND_AGENT);
}

bool plan_end_second_agent(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_second_agent *l = &o->second_agent;

    if (!plan_has_text(l->node) || l->has_ended || l->gone ||
        plan_has_text(o->temporary_pvc.populated))
        return false;
    if (dc_writer_is_pod(o->temporary_pvc.route.writer))
        return stop_waiting_agent(o, a);
    if (!l->agent) {
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "AgentLost",
                    "waiting for the decant-node agent on node %s to release PV %s, which was "
                    "copied from there: %s",
                    l->node, o->temporary_pvc.copied, plan_agent_advice(l->down));
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (l->contact_failures > 0) {
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "AgentUnreachable",
                    "the decant-node agent on node %s, from which PV %s was copied, does not "
                    "answer; retrying automatically (%s)",
                    l->node, o->temporary_pvc.copied, l->message);
        if (plan_must_wait(o, l->at_ms, dc_plan_backoff_ms(l->contact_failures, o->jitter), a))
            return true;
    }
    a->node = l->node;
    a->generation = o->temporary_pvc.generation;
    return plan_choose_action(a, DC_ACT_END_SECOND_AGENT);
}
