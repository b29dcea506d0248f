// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_replace.c - replaces the node or the volume of an attempt that cannot succeed.
 *
 * A volume gets another writer only after the previous one has confirmed that it has stopped
 * (I2). Deleting or tainting a Node confirms nothing: the machine may be cut off from the
 * cluster and still reach the storage. A lease would not help either, because a paused machine
 * completes its writes when it resumes. So the PVC gets a new volume, and writers need no
 * contact with the controller to go on. Only a cloud disk is kept, because detaching it stops
 * the old writer.
 *
 * A fill that keeps failing without progress gets a new volume too, on another node if
 * possible. Stored data is given up only if the volume or its agent is out of reach, because a
 * new attempt does not help against an outage of the source or of the whole storage.
 */
#include "plan/steps.h"

/* With the back-off, these tries take about a minute and about ten minutes. */
#define FEW_TRIES  8u
#define MANY_TRIES 17u
/* How long the cluster may try to attach the volume, or to start a worker pod. */
#define START_S 600
/* If this many new attempts have not helped, the cause is not the node or the volume. */
#define REPLACEMENTS_MAX 3u

bool plan_leave_lost_writer(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                "node %s is gone, and has not confirmed that it stopped writing to PV %s. "
                "Starting over with another volume",
                o->writer.node, o->temporary_pvc.volume_name);
    return plan_discard(o, a);
}

static bool can_read_source_again(const struct dc_observed *o)
{
    return !o->source.single_request && !plan_text_equals(o->claim.source_kind, "Upload");
}

/*
 * Returns what is wrong with the node or the volume, or NULL if a new attempt would not help.
 */
static const char *find_lasting_fault(const struct dc_observed *o)
{
    const struct dc_obs_writer *w = &o->writer;
    const char *reason = o->fill.reason;

    if (w->volume_missing && w->repeats >= FEW_TRIES)
        return "the CSI driver cannot find the volume";
    if (!can_read_source_again(o))
        return NULL;
    if (plan_can_abandon_agent(o))
        return "the agent does not respond";
    /* A server that answers with an error gives every node the same answer. */
    if (!w->nothing_stored || o->fill.cause.http_status != 0)
        return NULL;
    if (plan_text_equals(reason, dc_err_reason(DC_DEVICE)))
        return w->repeats >= MANY_TRIES ? "the volume keeps failing" : NULL;
    if (!w->has_other_node)
        return NULL;
    if (plan_text_equals(reason, dc_err_reason(DC_REMOTE)))
        return w->repeats >= FEW_TRIES ? "the source cannot be reached" : NULL;
    return w->repeats >= MANY_TRIES ? "every attempt fails" : NULL;
}

/* With a static PV or a shared directory, a new attempt would get the same storage. */
static bool can_replace(const struct dc_observed *o)
{
    const struct dc_route *route = &o->temporary_pvc.route;

    return o->writer.replacements < REPLACEMENTS_MAX && route->supply != DC_SUPPLY_STATIC &&
           route->storage != DC_STORAGE_SHARED;
}

static bool replace_attempt(const struct dc_observed *o, const char *fault, const char *node,
                            const char *message, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "AttemptReplaced",
                "starting over with another volume, because %s on node %s: %.400s", fault, node,
                message);
    a->gives_up = true;
    a->failed_node = node;
    return plan_discard(o, a);
}

static bool is_attach_failing(const struct dc_observed *o)
{
    return plan_has_text(o->attachment.error) && !o->attachment.deleting &&
           !o->attachment.attached;
}

/*
 * Whether attaching or starting has timed out. This applies only to a volume that has not been
 * written yet.
 */
static bool is_start_overdue(const struct dc_observed *o, struct dc_action *a)
{
    if (o->temporary_pvc.generation > 1 || !can_read_source_again(o) || !can_replace(o))
        return false;
    if (o->writer.starting_s < START_S)
        a->wait_ms = (uint64_t)(START_S - o->writer.starting_s) * 1000;
    return o->writer.starting_s >= START_S;
}

bool plan_replace_failing(const struct dc_observed *o, struct dc_action *a)
{
    const char *fault = find_lasting_fault(o);

    /*
     * Keep discarding an abandoned attempt, even if the cause went away while the writer was
     * being stopped.
     */
    if (o->writer.given_up) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NONE, "StartingOver",
                    "starting over with another volume");
        return plan_discard(o, a);
    }
    if (is_attach_failing(o) && is_start_overdue(o, a))
        return replace_attempt(o, "the volume cannot be attached", o->attachment.node,
                               o->attachment.error, a);
    if (!fault || !can_replace(o))
        return false;
    return replace_attempt(o, fault, o->writer.node, o->fill.message, a);
}

/* A pod may wait hours for its source, while a driver restores it or kubelet pulls it. */
bool plan_replace_unstarted(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;

    if (!plan_text_equals(w->reason, "WorkerNotStarted") || w->started || w->down ||
        o->copy_source.exists || o->source.node_pulls || !is_start_overdue(o, a))
        return false;
    return replace_attempt(o, "the worker pod does not start", w->node, w->message, a);
}

bool plan_retry_stuck(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;
    /*
     * An abandoned attempt still counts as stuck, because its cleanup deletes the pod or
     * attachment that showed the error.
     */
    const bool is_stuck =
        o->writer.given_up || is_attach_failing(o) ||
        (o->driver_wait.failures > 0 && !o->driver_wait.slow) ||
        (w->state == DC_WORKER_WAITS && plan_has_text(w->reason) && !w->started);

    /* The retry request may be hours old, so it must not discard data that has been written. */
    if (!is_stuck || plan_text_equals(o->claim.retry, o->temporary_pvc.retry) ||
        o->temporary_pvc.generation > 1)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                "starting over, because a retry was requested");
    a->gives_up = true;
    return plan_start_over(o, a);
}
