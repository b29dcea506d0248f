// SPDX-License-Identifier: Apache-2.0
/*
 * plan/writer_agent.c - plans a fill in direct mode, where a node agent writes the volume.
 *
 * The node and the generation are recorded on the temporary PVC before any agent is called, so
 * a restarted controller always calls the same agent. A retry on that node has a higher
 * generation, which stops the previous try.
 *
 * For an upload, the fill first waits without a volume. When a client connects, the volume is
 * attached; when the upload goes idle, it is detached again. Each switch raises the generation,
 * so that a late request cannot use the wrong attachment. supply_deferred.c also postpones
 * provisioning until the first client connects.
 */
#include "plan/steps.h"

/* --- Falling back to a worker pod --- */

/*
 * If direct mode fails for a driver that no administrator has listed, a worker pod takes over.
 * The temporary PVC is discarded and a new one is created, so none of the agent's state remains
 * when the pod starts.
 */

/* Allow a few tries, because a node plugin is briefly unavailable during an update. */
#define TRIES 3u
/*
 * A device can appear long after it is reported as attached. With the back-off, this is a
 * minute.
 */
#define ATTACHED_TRIES 8u

static bool can_fall_back(const struct dc_observed *o)
{
    return !o->class.listed && o->worker.has_template;
}

static bool start_over_by_pod(const struct dc_observed *o, struct dc_action *a)
{
    a->needs_worker_pod = true;
    return plan_start_over(o, a);
}

/*
 * Whether to give up on a driver that rejects the agent. That happens at once if another PVC
 * has already given up on it.
 */
static bool is_refused(const struct dc_observed *o)
{
    return o->fill.state == DC_FILL_FAILED && plan_has_text(o->fill.refused_by) &&
           (!o->class.direct ||
            o->fruitless_tries + 1 >= (o->attachment.needed ? ATTACHED_TRIES : TRIES));
}

/*
 * Whether to give up reading a PV's Secret. kubelet may have access where the controller does
 * not.
 */
static bool is_secret_missing(const struct dc_observed *o)
{
    const struct dc_obs_secrets *s = &o->secrets;

    return s->state == DC_SECRETS_MISSING && s->of_volume &&
           (!o->class.direct || s->tries >= TRIES);
}

static bool has_agent_refused_fill(const struct dc_observed *o)
{
    return o->fill.state == DC_FILL_FAILED && o->fill.cause.problem == DC_PROBLEM_NEEDS_WORKER;
}

void plan_explain_unfit_agent(const struct dc_observed *o, struct dc_action *a)
{
    const bool was_refused =
        has_agent_refused_fill(o) || o->probe.cause.problem == DC_PROBLEM_NEEDS_WORKER;

    if (o->class.has_unfit_agent && a->kind == DC_ACT_CREATE_TEMPORARY_PVC &&
        dc_writer_is_pod(a->route.writer))
        plan_report(
            a, a->report.phase, DC_EVENT_WARNING, "DirectModeFailed",
            "the decant-node agent lacks a sandbox or a feature that this PVC needs, so "
            "a worker pod populates the volume");
    else if (was_refused && a->report.error && !o->worker.has_template)
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "WorkerTemplateMissing",
                    "%.300s; apply deploy/worker (Helm: set "
                    "worker.enabled=true)",
                    has_agent_refused_fill(o) ? o->fill.message : o->probe.message);
}

static bool fall_back(const struct dc_observed *o, struct dc_action *a)
{
    /* This applies even if an administrator has chosen direct mode. */
    if (has_agent_refused_fill(o) && o->worker.has_template) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
                    "starting over with another volume after this error on node %s: %.400s",
                    o->temporary_pvc.node, o->fill.message);
        return start_over_by_pod(o, a);
    }
    if (!can_fall_back(o))
        return false;
    if (is_refused(o))
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
                    "the decant-node agent on node %s cannot use CSI driver %s, so a worker "
                    "pod populates another volume: %.400s",
                    o->temporary_pvc.node, o->fill.refused_by, o->fill.message);
    else if (is_secret_missing(o))
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
                    "the CSI driver of PV %s needs a Secret that Decant cannot read, so a "
                    "worker pod populates another volume: %.400s",
                    o->temporary_pvc.volume_name, o->secrets.problem);
    else
        return false;
    return start_over_by_pod(o, a);
}

static bool fall_back_if_no_agent(const struct dc_observed *o, struct dc_action *a)
{
    if (!can_fall_back(o))
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
                "no ready decant-node agent runs on a node that can reach PV %s, so a worker "
                "pod populates another volume",
                o->temporary_pvc.volume_name);
    return start_over_by_pod(o, a);
}

/* --- Choosing the node, and starting --- */

/* Waits while the node has reached the driver's attach limit. */
static bool await_free_attach_slot(const struct dc_observed *o, struct dc_action *a)
{
    if (!plan_has_text(o->agents.full_node))
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "VolumeLimitReached",
                "node %s has as many volumes attached as %s allows; PV %s is populated when "
                "one of them is detached: kubectl get volumeattachments",
                o->agents.full_node, o->class.provisioner, o->temporary_pvc.volume_name);
    return plan_choose_action(a, DC_ACT_REST);
}

static bool choose_node(const struct dc_observed *o, struct dc_action *a)
{
    if (o->agents.stranded) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                    "no node is left that can reach PV %s; starting over with another volume",
                    o->temporary_pvc.volume_name);
        return plan_discard(o, a);
    }
    if (plan_remote_copy(o, a))
        return true;
    if (!plan_has_text(o->agents.suitable_node)) {
        if (await_free_attach_slot(o, a) || plan_await_zone(o, a) ||
            fall_back_if_no_agent(o, a))
            return true;
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "NoAgent",
                    "no ready decant-node agent runs on a node that can reach PV %s: check %s",
                    o->temporary_pvc.volume_name, o->agents.name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    return plan_record_fill(o->agents.suitable_node, o->temporary_pvc.generation + 1, a);
}

bool plan_replace_agents(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->agents.retired || o->fill.state == DC_FILL_SUCCEEDED)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "AgentLost",
                "the agents that were populating the volume on node %s were removed; starting "
                "over with another volume",
                o->temporary_pvc.node);
    return plan_discard(o, a);
}

static bool leave_lost_node(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->writer.can_be_fenced)
        return plan_leave_lost_writer(o, a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "NodeGone",
                "node %s is gone; populating PV %s from another node once it is detached",
                o->temporary_pvc.node, o->temporary_pvc.volume_name);
    if (plan_detach(o, a) || plan_end_second_agent(o, a))
        return true;
    return choose_node(o, a);
}

static void report_start(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (plan_has_text(o->second_agent.node))
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Filling",
            "copying PV %s on node %s to PV %s on node %s (copy, from node to node: %s)",
            p->copied, o->second_agent.node, p->volume_name, p->node, p->why);
    else if (p->strategy == DC_STRATEGY_COPY)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Filling",
                    "copying PV %s to PV %s on node %s (copy: %s)", p->copied, p->volume_name,
                    p->node, p->why);
    else if (p->deferred) /* No Event is needed, because WaitingForUpload follows shortly. */
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "Filling",
                    "asking the agent on node %s to wait for the upload", p->node);
    else /* A fill without a volume needs no Event, because WaitingForUpload follows shortly. */
        plan_report(a, DC_PHASE_Filling, a->without_volume ? DC_EVENT_NONE : DC_EVENT_TRANSIENT,
                    "Filling", "populating PV %s on node %s", p->volume_name, p->node);
}

/*
 * Moves an upload to another node, because the provisioner did not create the PV on the
 * requested one.
 */
static bool move_upload_to_volume(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "NodeChanged",
                "PV %s was provisioned where node %s cannot reach it: the upload goes to "
                "another node, with a new token in its Secret",
                o->temporary_pvc.volume_name, o->temporary_pvc.node);
    if (o->fill.state == DC_FILL_UNKNOWN && plan_cancel_fill(o, a))
        return true;
    return choose_node(o, a);
}

/* Starts over on another node. No data is lost, because the upload has no volume yet. */
static bool replace_waiting_agent(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                "node %s, where an agent was waiting for the upload, is gone; starting over on "
                "another one",
                o->temporary_pvc.node);
    return plan_start_over(o, a);
}

static bool start_fill(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (p->deferred && !o->agents.on_fill_node && o->agents.fill_node_gone)
        return replace_waiting_agent(o, a);
    if (!o->agents.on_fill_node && o->agents.fill_node_gone)
        return leave_lost_node(o, a);
    if (!o->agents.on_fill_node) {
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentLost",
            "waiting for the decant-node agent on node %s, which %s%s: it is not ready; %s",
            p->node, p->deferred ? "is waiting for the upload" : "is populating PV ",
            p->volume_name, plan_agent_advice(o->agents.fill_node_down));
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (plan_await_source_agent(o, a))
        return true;
    if (o->fill.contact_failures > 0) {
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentUnreachable",
            "the decant-node agent on node %s does not answer; retrying automatically (%s)",
            p->node, o->fill.message);
        if (plan_must_wait(o, o->fill.at_ms,
                           dc_plan_backoff_ms(o->fill.contact_failures, o->jitter), a))
            return true;
    }
    a->without_volume = o->attachment.awaits_upload || p->deferred;
    if (!a->without_volume && (await_free_attach_slot(o, a) || plan_attach(o, a) ||
                               plan_lock_source(o, a) || plan_secrets(o, DC_PHASE_Filling, a)))
        return true;
    if (o->fill.contact_failures == 0)
        report_start(o, a);
    a->node = p->node;
    a->generation = p->generation;
    return plan_choose_action(a, DC_ACT_START_FILL);
}

/*
 * Cancels the fill if its VolumeAttachment was deleted, before another node can get the volume.
 */
static bool cancel_detached(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_attachment *t = &o->attachment;

    if (!t->needed || (t->exists && !t->deleting))
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "Detached",
                "the VolumeAttachment of PV %s was deleted during the transfer; stopping, then "
                "resuming with a new one",
                o->temporary_pvc.volume_name);
    a->node = o->temporary_pvc.node;
    a->generation = o->temporary_pvc.generation;
    return plan_choose_action(a, DC_ACT_CANCEL_FILL);
}

/*
 * Requests the volume when an upload starts, and detaches it while there is none. Returns false
 * if the fill has the volume.
 */
static bool follow_upload(const struct dc_observed *o, struct dc_action *a)
{
    if (o->fill.use == DC_USE_WANTS)
        return plan_record_next_generation(o, true, a);
    if (o->fill.use != DC_USE_NOT_YET)
        return false;
    (void)plan_report_upload_wait(o, a);
    (void)plan_detach(o, a);
    return true;
}

bool plan_write_by_agent(const struct dc_observed *o, struct dc_action *a)
{
    const enum dc_obs_fill_state state = o->fill.state;

    if (plan_replace_agents(o, a) || plan_discard_invalid_copy(o, a) || fall_back(o, a) ||
        plan_replace_failing(o, a))
        return true;
    if (!plan_has_text(o->temporary_pvc.node) || o->temporary_pvc.generation < 1)
        return choose_node(o, a);
    if (o->agents.unreachable_from_upload_node &&
        (state == DC_FILL_UNKNOWN || state == DC_FILL_CANCELLED))
        return move_upload_to_volume(o, a);
    if (state == DC_FILL_UNKNOWN)
        return start_fill(o, a);
    if (state != DC_FILL_RUNNING)
        return plan_conclude_fill(o, a);
    if (o->agents.on_fill_node && (follow_upload(o, a) || cancel_detached(o, a)))
        return true;
    (void)plan_report_progress(o, o->temporary_pvc.node, a);
    return plan_choose_action(a, DC_ACT_REST);
}
