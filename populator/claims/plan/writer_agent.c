// SPDX-License-Identifier: Apache-2.0
/*
 * plan/writer_agent.c - a node agent attaches the volume and writes it.
 *
 * The node and the generation are on the hidden claim before any agent hears of them, so that whoever comes
 * after a crash asks the same agent and never a second one. A fill stays on its node; another
 * try there has a higher generation, which ends the one before.
 *
 * The volume is not attached for an upload that nobody sends:
 *
 *     fill without the volume -> somebody sends -> RECORD -> ATTACH -> fill with the volume -> nobody sends -> RECORD ->
 *     fill without the volume -> DETACH
 *
 * The generation rises each time, so that no request which is late finds the volume attached for another one. Where the volume can be
 * made at any time, there is none before the first time that somebody sends: supply_deferred.c.
 */
#include "plan/steps.h"

/* --- Falling back to a worker pod --- */

/*
 * A fill that was to be direct, and becomes one of a worker pod.
 *
 * Agents call drivers that nobody listed where those are known to allow it. Where it does not work out, a pod
 * fills, for which kubelet brings the volume. The hidden claim of the one cannot become that of the other: it goes, as
 * after any failure, and the next one is made for a pod. So nothing of the agent's is left anywhere when the
 * pod comes.
 */

/* A driver's plugin that is updated is away for a moment. */
#define TRIES 3u
/* A device can appear long after it is reported as attached. With the back-off, this is a minute. */
#define ATTACHED_TRIES 8u

static bool can_fall_back(const struct dc_observed *o)
{
    return !o->class.listed && o->worker.possible;
}

static bool start_over_by_pod(const struct dc_observed *o, struct dc_action *a)
{
    a->by_pod = true;
    return plan_start_over(o, a);
}

/* A driver that has refused an agent for long enough is not called for other claims either. */
static bool is_refused(const struct dc_observed *o)
{
    return o->fill.state == DC_FILL_FAILED && plan_set(o->fill.refused_by) &&
           (!o->class.direct || o->idle + 1 >= (o->attachment.needed ? ATTACHED_TRIES : TRIES));
}

/* kubelet may read what we may not. */
static bool is_secret_missing(const struct dc_observed *o)
{
    const struct dc_obs_secrets *s = &o->secrets;

    return s->state == DC_SECRETS_MISSING && s->of_volume &&
           (!o->class.direct || s->tries >= TRIES);
}

static bool fall_back(const struct dc_observed *o, struct dc_action *a)
{
    if (!can_fall_back(o))
        return false;
    if (is_refused(o))
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
                    "the decant-node agent on node %s cannot use CSI driver %s, so a worker "
                    "pod populates another volume: %.400s",
                    o->hidden.node, o->fill.refused_by, o->fill.message);
    else if (is_secret_missing(o))
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
                    "the CSI driver of PV %s needs a Secret that Decant cannot read, so a "
                    "worker pod populates another volume: %.400s",
                    o->hidden.volume_name, o->secrets.problem);
    else
        return false;
    return start_over_by_pod(o, a);
}

static bool fall_back_unreached(const struct dc_observed *o, struct dc_action *a)
{
    if (!can_fall_back(o))
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
                "no ready decant-node agent runs on a node that can reach PV %s, so a worker "
                "pod populates another volume",
                o->hidden.volume_name);
    return start_over_by_pod(o, a);
}

/* --- Choosing the node, and starting --- */

/* The driver's limit for a node, which the scheduler keeps to as well. */
static bool await_detach(const struct dc_observed *o, struct dc_action *a)
{
    if (!plan_set(o->agents.full_node))
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "VolumeLimitReached",
                "node %s has as many volumes attached as %s allows; PV %s is populated when "
                "one of them is detached: kubectl get volumeattachments",
                o->agents.full_node, o->class.provisioner, o->hidden.volume_name);
    return plan_do(a, DC_ACT_REST);
}

static bool choose_node(const struct dc_observed *o, struct dc_action *a)
{
    if (o->agents.stranded) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                    "no node is left that can reach PV %s; starting over with another volume",
                    o->hidden.volume_name);
        return plan_discard(o, a);
    }
    if (plan_remote_copy(o, a))
        return true;
    if (!plan_set(o->agents.fit_node)) {
        if (await_detach(o, a) || plan_await_zone(o, a) || fall_back_unreached(o, a))
            return true;
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "NoAgent",
                    "no ready decant-node agent runs on a node that can reach PV %s: check %s",
                    o->hidden.volume_name, o->agents.name);
        return plan_do(a, DC_ACT_REST);
    }
    return plan_record(o->agents.fit_node, o->hidden.generation + 1, a);
}

bool plan_replace_agents(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->agents.retired || o->fill.state == DC_FILL_SUCCEEDED)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "AgentLost",
                "the agents that were populating the volume on node %s were removed; starting "
                "over with another volume",
                o->hidden.node);
    return plan_discard(o, a);
}

static bool leave_lost_node(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->writer.can_be_fenced)
        return plan_leave_lost_writer(o, a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "NodeGone",
                "node %s is gone; populating PV %s from another node once it is detached",
                o->hidden.node, o->hidden.volume_name);
    if (plan_detach(o, a) || plan_end_export(o, a))
        return true;
    return choose_node(o, a);
}

static void report_start(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    if (plan_set(o->export.node))
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Filling",
            "copying PV %s on node %s to PV %s on node %s (copy, from node to node: %s)",
            p->copied, o->export.node, p->volume_name, p->node, p->why);
    else if (p->strategy == DC_STRATEGY_COPY)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Filling",
                    "copying PV %s to PV %s on node %s (copy: %s)", p->copied, p->volume_name,
                    p->node, p->why);
    else if (p->deferred) /* what it waits for is said as soon as it does */
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "Filling",
                    "asking the agent on node %s to wait for the upload", p->node);
    else /* without a volume it only waits, and says so at once */
        plan_report(a, DC_PHASE_Filling, a->later ? DC_EVENT_NONE : DC_EVENT_PASSING, "Filling",
                    "populating PV %s on node %s", p->volume_name, p->node);
}

/* The volume came when somebody sent, and the provisioner need not have heeded where. The sender is told where to go on. */
static bool follow_volume(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "NodeChanged",
                "PV %s was provisioned where node %s cannot reach it: the upload goes to "
                "another node, with a new token in its Secret",
                o->hidden.volume_name, o->hidden.node);
    if (o->fill.state == DC_FILL_UNKNOWN && plan_cancel_fill(o, a))
        return true;
    return choose_node(o, a);
}

/* Before there is a volume nothing is lost with the node but the place to send to. */
static bool replace_waiting(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                "node %s, where an agent was waiting for the upload, is gone; starting over on "
                "another one",
                o->hidden.node);
    return plan_start_over(o, a);
}

static bool start_fill(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    if (p->deferred && !o->agents.on_fill_node && o->agents.fill_node_gone)
        return replace_waiting(o, a);
    if (!o->agents.on_fill_node && o->agents.fill_node_gone)
        return leave_lost_node(o, a);
    if (!o->agents.on_fill_node) {
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentLost",
            "waiting for the decant-node agent on node %s, which %s%s: it is not ready; %s",
            p->node, p->deferred ? "is waiting for the upload" : "is populating PV ",
            p->volume_name, plan_agent_advice(o->agents.fill_node_down));
        return plan_do(a, DC_ACT_REST);
    }
    if (plan_no_exporter(o, a))
        return true;
    if (o->fill.lost > 0) {
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentUnreachable",
            "the decant-node agent on node %s does not answer; retrying automatically (%s)",
            p->node, o->fill.message);
        if (plan_must_wait(o, o->fill.at_ms, dc_plan_backoff_ms(o->fill.lost, o->jitter), a))
            return true;
    }
    a->later = o->attachment.later || p->deferred;
    if (!a->later &&
        (await_detach(o, a) || plan_attach(o, a) || plan_secrets(o, DC_PHASE_Filling, a)))
        return true;
    if (o->fill.lost == 0)
        report_start(o, a);
    a->node = p->node;
    a->generation = p->generation;
    return plan_do(a, DC_ACT_START_FILL);
}

/* The volume is taken away from under the fill: end it before another node may have it. */
static bool cancel_detached(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_attachment *t = &o->attachment;

    if (!t->needed || (t->exists && !t->deleting))
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "Detached",
                "the VolumeAttachment of PV %s was deleted during the transfer; stopping, then "
                "resuming with a new one",
                o->hidden.volume_name);
    a->node = o->hidden.node;
    a->generation = o->hidden.generation;
    return plan_do(a, DC_ACT_CANCEL_FILL);
}

/* The volume comes when somebody sends. False: the fill has it. */
static bool follow_upload(const struct dc_observed *o, struct dc_action *a)
{
    if (o->fill.use == DC_USE_WANTS)
        return plan_record_next(o, true, a);
    if (o->fill.use != DC_USE_NOT_YET)
        return false;
    (void)plan_awaits_upload(o, a);
    (void)plan_detach(o, a);
    return true;
}

bool plan_write_by_agent(const struct dc_observed *o, struct dc_action *a)
{
    const enum dc_obs_fill_state state = o->fill.state;

    if (plan_replace_agents(o, a) || plan_copy_spoilt(o, a) || fall_back(o, a) ||
        plan_replace_failing(o, a))
        return true;
    if (!plan_set(o->hidden.node) || o->hidden.generation < 1)
        return choose_node(o, a);
    if (o->agents.unreachable_from_upload_node &&
        (state == DC_FILL_UNKNOWN || state == DC_FILL_CANCELLED))
        return follow_volume(o, a);
    if (state == DC_FILL_UNKNOWN)
        return start_fill(o, a);
    if (state != DC_FILL_RUNNING)
        return plan_conclude_fill(o, a);
    if (o->agents.on_fill_node && (follow_upload(o, a) || cancel_detached(o, a)))
        return true;
    (void)plan_report_progress(o, o->hidden.node, a);
    return plan_do(a, DC_ACT_REST);
}
