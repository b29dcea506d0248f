// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_upload_wait.c - in worker mode, avoids running a pod for an upload that has not
 * started.
 *
 * An agent waits for the client. When the client connects, a new generation starts a worker
 * pod, and the agent's job is stopped so that the client moves to the pod. If the upload goes
 * idle, an agent waits again and the pod is deleted.
 *
 * Any agent can wait, because it needs no volume. Its node is recorded on the temporary PVC
 * first. If there is no agent, the volume is provisioned and the pod itself waits.
 */
#include "plan/steps.h"

/* Waiting for an upload has no timeout. */
bool plan_report_upload_wait(const struct dc_observed *o, struct dc_action *a)
{
    const char *name = o->claim.source_name;

    if (o->fill.rejected)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "UploadRejected",
                    "the data sent to Upload %s cannot be used: %s; waiting for another upload",
                    name, o->fill.rejected);
    else
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WaitingForUpload",
                    "waiting for data: send the image to status.url of Upload %s, with the "
                    "token from the Secret in status.tokenSecret",
                    name);
    return plan_choose_action(a, DC_ACT_REST);
}

/*
 * Records a new generation in which the agent on `node` waits for the upload. With "", a worker
 * pod waits.
 */
static bool record_waiting_node(const struct dc_observed *o, const char *node,
                                struct dc_action *a)
{
    a->source_node = node;
    return plan_record_fill(o->temporary_pvc.node, o->temporary_pvc.generation + 1, a);
}

static bool replace_agent(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_second_agent *l = &o->second_agent;

    if (l->gone || l->down)
        return record_waiting_node(o, o->agents.any_node, a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentLost",
                "waiting for the decant-node agent on node %s, which will receive the upload: "
                "it is not ready; %s",
                l->node, plan_agent_advice(false));
    return plan_choose_action(a, DC_ACT_REST);
}

static bool start_waiting(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_fill *f = &o->fill;

    if (f->contact_failures > 0) {
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentUnreachable",
            "the decant-node agent on node %s does not answer; retrying automatically (%s)",
            o->second_agent.node, f->message);
        if (plan_must_wait(o, f->at_ms, dc_plan_backoff_ms(f->contact_failures, o->jitter), a))
            return true;
    }
    a->without_volume = true;
    a->node = o->second_agent.node;
    a->generation = o->temporary_pvc.generation;
    return plan_choose_action(a, DC_ACT_START_FILL);
}

static bool create_pod(const struct dc_observed *o, struct dc_action *a)
{
    a->upload_in_progress = true;
    /* The agent holds the client until the pod takes over. */
    return record_waiting_node(o, o->second_agent.node, a);
}

/* Starts a new generation after the waiting agent's job has ended, for example in a restart. */
static bool wait_again(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_fill *f = &o->fill;

    if (f->use == DC_USE_WANTS)
        return create_pod(o, a);
    if (f->use != DC_USE_WRITES)
        return record_waiting_node(o, o->second_agent.node, a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, f->reason,
                "still waiting for the upload after this error: %s", f->message);
    if (plan_must_wait(o, f->at_ms, dc_plan_backoff_ms(o->fruitless_tries + 1, o->jitter), a))
        return true;
    return record_waiting_node(o, o->second_agent.node, a);
}

bool plan_await_upload_client(const struct dc_observed *o, struct dc_action *a)
{
    const char *any = o->agents.any_node;

    if (!plan_text_equals(o->claim.source_kind, "Upload") ||
        o->temporary_pvc.upload_in_progress)
        return false;
    if (!plan_has_text(o->second_agent.node)) {
        /* Do not switch to an agent if a worker pod may already have received data. */
        if (o->worker.state != DC_WORKER_NONE || o->fill.state != DC_FILL_UNKNOWN ||
            !plan_has_text(any)) {
            if (!o->temporary_pvc.deferred)
                return false;
            return create_pod(o, a);
        }
        return record_waiting_node(o, any, a);
    }
    if (!o->second_agent.agent)
        return replace_agent(o, a);
    switch (o->fill.state) {
    case DC_FILL_UNKNOWN:
        return start_waiting(o, a);
    case DC_FILL_FAILED:
        return wait_again(o, a);
    case DC_FILL_RUNNING:
        break;
    case DC_FILL_SUCCEEDED:
    case DC_FILL_CANCELLED:
        return record_waiting_node(o, o->second_agent.node, a);
    }
    if (o->fill.use == DC_USE_WANTS)
        return create_pod(o, a);
    (void)plan_report_upload_wait(o, a);
    (void)plan_drop_worker(o, a);
    return true;
}
