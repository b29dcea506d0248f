// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_sender.c - where pods fill: there is none for an upload that nobody sends.
 *
 *     an agent waits -> somebody sends -> RECORD -> a pod fills -> END_EXPORT: the sender goes on there
 *                                                -> nobody sends -> RECORD -> an agent waits, and the pod goes
 *
 * Any agent will do, as it has no volume: the node is on the hidden claim before it hears of the fill. Where there is none, the
 * pod waits itself, and has the volume made for that.
 */
#include "plan/steps.h"

/* For as long as it takes. */
bool plan_awaits_upload(const struct dc_observed *o, struct dc_action *a)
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
    return plan_do(a, DC_ACT_REST);
}

/* node: of the agent that waits; "": a pod does. */
static bool wait_on(const struct dc_observed *o, const char *node, struct dc_action *a)
{
    a->from = node;
    return plan_record(o->hidden.node, o->hidden.generation + 1, a);
}

static bool replace_agent(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_export *l = &o->export;

    if (l->gone || l->down)
        return wait_on(o, o->agents.any_node, a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentLost",
                "waiting for the decant-node agent on node %s, which will receive the upload: "
                "it is not ready; %s",
                l->node, plan_agent_advice(false));
    return plan_do(a, DC_ACT_REST);
}

static bool start_waiting(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_fill *f = &o->fill;

    if (f->lost > 0) {
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "AgentUnreachable",
            "the decant-node agent on node %s does not answer; retrying automatically (%s)",
            o->export.node, f->message);
        if (plan_must_wait(o, f->at_ms, dc_plan_backoff_ms(f->lost, o->jitter), a))
            return true;
    }
    a->later = true;
    a->node = o->export.node;
    a->generation = o->hidden.generation;
    return plan_do(a, DC_ACT_START_FILL);
}

static bool create_pod(const struct dc_observed *o, struct dc_action *a)
{
    a->sends = true;
    return wait_on(o, o->export.node, a); /* until the pod takes over */
}

/* Also when the agent was restarted. */
static bool wait_again(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_fill *f = &o->fill;

    if (f->use == DC_USE_WANTS)
        return create_pod(o, a);
    if (f->use != DC_USE_WRITES)
        return wait_on(o, o->export.node, a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, f->reason,
                "still waiting for the upload after this error: %s", f->message);
    if (plan_must_wait(o, f->at_ms, dc_plan_backoff_ms(o->idle + 1, o->jitter), a))
        return true;
    return wait_on(o, o->export.node, a);
}

bool plan_await_sender(const struct dc_observed *o, struct dc_action *a)
{
    const char *any = o->agents.any_node;

    if (!plan_same(o->claim.source_kind, "Upload") || o->hidden.sends)
        return false;
    if (!plan_set(o->export.node)) {
        /* A pod that is there may be at it, or was. */
        if (o->worker.state != DC_WORKER_NONE || o->fill.state != DC_FILL_UNKNOWN ||
            !plan_set(any)) {
            if (!o->hidden.deferred)
                return false;
            return create_pod(o, a);
        }
        return wait_on(o, any, a);
    }
    if (!o->export.agent)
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
        return wait_on(o, o->export.node, a);
    }
    if (o->fill.use == DC_USE_WANTS)
        return create_pod(o, a);
    (void)plan_awaits_upload(o, a);
    (void)plan_drop_worker(o, a);
    return true;
}
