// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_remote_copy.c - a copy between two nodes: the agent of the one lends what that of the other reads.
 *
 * From where is on P with node and generation, before any agent hears of it. The lending has the same
 * generation as the fill; START_FILL begins it, and it is over before P is done, given up or thrown
 * away: nothing of the source stays attached.
 */
#include "plan/steps.h"

bool plan_remote_copy(const struct dc_observed *o, struct dc_action *a)
{
    if (!plan_set(o->agents.volume_only_node))
        return false;
    a->from = o->agents.source_node;
    if (plan_set(a->from))
        return plan_record(o->agents.volume_only_node, o->hidden.generation + 1, a);
    plan_report(
        a, DC_PHASE_Filling, DC_EVENT_WARNING, "CloneSourceElsewhere",
        "no decant-node agent is ready on a node that reaches volume %s, which is to be "
        "copied to volume %s: check the decant-node DaemonSet",
        o->hidden.copied, o->hidden.volume_name);
    return plan_do(a, DC_ACT_REST);
}

bool plan_no_exporter(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_export *l = &o->export;

    if (!plan_set(l->node) || l->agent)
        return false;
    a->from = o->agents.source_node;
    if (l->gone && plan_set(a->from))
        return plan_record(o->hidden.node, o->hidden.generation + 1, a);
    plan_report(
        a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentLost",
        "waiting for the decant-node agent on node %s, from where volume %s is copied: it "
        "is not ready; %s",
        l->node, o->hidden.copied,
        l->gone ? "bring it back, or delete the claim if that volume is gone with its node"
                : plan_agent_advice(l->down));
    return plan_do(a, DC_ACT_REST);
}

/* The agent has no volume, and is waited for only while it may have the sender of an upload. */
static bool end_waiting(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_export *l = &o->export;

    if (!l->agent || (!plan_set(o->hidden.volume_name) && !o->hidden.awaits))
        return false;
    if (l->lost > 0) {
        plan_report(
            a, a->report.phase, DC_EVENT_WARNING, "AgentUnreachable",
            "the decant-node agent on node %s, which has waited for the upload, does not "
            "answer; trying again by itself (%s)",
            l->node, l->message);
        if (plan_must_wait(o, l->at_ms, dc_plan_backoff_ms(l->lost, o->jitter), a))
            return true;
    }
    a->node = l->node;
    a->generation = o->hidden.generation;
    return plan_do(a, DC_ACT_END_EXPORT);
}

bool plan_end_export(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_export *l = &o->export;

    if (!plan_set(l->node) || l->over || l->gone || plan_set(o->hidden.populated))
        return false;
    if (o->hidden.worker)
        return end_waiting(o, a);
    if (!l->agent) {
        plan_report(
            a, a->report.phase, DC_EVENT_WARNING, "AgentLost",
            "waiting for the decant-node agent on node %s to let go of volume %s, which was "
            "copied from there: %s",
            l->node, o->hidden.copied, plan_agent_advice(l->down));
        return plan_do(a, DC_ACT_REST);
    }
    if (l->lost > 0) {
        plan_report(
            a, a->report.phase, DC_EVENT_WARNING, "AgentUnreachable",
            "the decant-node agent on node %s, from where volume %s was copied, does not "
            "answer; trying again by itself (%s)",
            l->node, o->hidden.copied, l->message);
        if (plan_must_wait(o, l->at_ms, dc_plan_backoff_ms(l->lost, o->jitter), a))
            return true;
    }
    a->node = l->node;
    a->generation = o->hidden.generation;
    return plan_do(a, DC_ACT_END_EXPORT);
}
