// SPDX-License-Identifier: Apache-2.0
/*
 * plan/writer_worker.c - plans a fill in worker mode, where kubelet mounts the volume for a pod
 * of ours.
 *
 * The pod is named after the PVC, so there cannot be two. It must be gone, not just
 * terminating, before the next pod, the rebind or the deletion of the temporary PVC. A
 * restarted container keeps its journal. A new pod resumes from the checkpoint on the temporary
 * PVC.
 *
 * If the source of a copy is on another node, a second pod serves it. The two pods are created
 * and deleted together.
 */
#include "plan/steps.h"

/*
 * A new pod needs a moment to start listening, so the first calls are retried quickly and
 * without a warning.
 */
#define SILENT_MAX 15
#define SILENT_MS  100u
/* With the back-off, this many failed calls take about four minutes. */
#define UNREACHABLE_MAX (SILENT_MAX + 10)
/* The minimum interval between checkpoints, each of which updates the temporary PVC. */
#define CHECKPOINT_MS 10000u

/* Records a new generation after the worker pod has ended. */
static bool record_next(const struct dc_observed *o, struct dc_action *a)
{
    a->writer_stopped = o->writer.exited;
    a->source_node = o->second_agent.has_ended ? "" : o->second_agent.node;
    return plan_record_next_generation(o, o->temporary_pvc.upload_in_progress, a);
}

static bool retry_lost_pod(const struct dc_observed *o, const char *reason, const char *message,
                           struct dc_action *a)
{
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, reason,
                "the worker pod was lost; a new one resumes automatically: %s", message);
    return record_next(o, a);
}

static bool retry_deleted_pod(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->worker.shared)
        return retry_lost_pod(o, "WorkerDeleted", "the pod was deleted during the transfer", a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WorkerNotShared",
                "PV %s gets its own worker pod, so that it does not delay the other PVCs that "
                "shared the previous one",
                o->temporary_pvc.volume_name);
    return record_next(o, a);
}

/* Handles a worker pod that is terminating or has ended before its fill. */
static bool handle_lost_pod(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;
    bool ended = w->state == DC_WORKER_ENDED;
    /* A pod that was deleted before it ran does not count as a failed try. */
    bool was_at_it = w->started || (ended && !w->deleting);

    if (w->current && w->generation >= o->temporary_pvc.generation && was_at_it) {
        if (ended && plan_has_text(w->reason))
            return retry_lost_pod(o, w->reason, w->message, a);
        return retry_deleted_pod(o, a);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "WaitingForWorker",
                "waiting for the previous worker pod of PV %s to terminate",
                o->temporary_pvc.volume_name);
    /* Record an empty node name, which means that the writer has stopped. */
    if (o->writer.exited && plan_has_text(o->writer.node))
        return plan_choose_action(a, DC_ACT_RECORD_WRITER);
    return plan_drop_worker(o, a);
}

static bool create_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;
    const struct dc_obs_worker *w = &o->worker;

    if (o->agents.stranded) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                    "no node is left that can reach PV %s; starting over with another volume",
                    p->volume_name);
        return plan_discard(o, a);
    }
    if (plan_await_slot(o, a))
        return true;
    if (!w->has_template) {
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "WorkerTemplateMissing",
                    "waiting for PodTemplate decant-worker, which is required to populate PV "
                    "%s: apply deploy/worker (Helm: set worker.enabled=true)",
                    p->volume_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WorkerStarting",
                "starting a worker pod to populate PV %s", p->volume_name);
    if (p->generation > 1 && !w->shared &&
        plan_must_wait(o, w->ended_ms, dc_plan_backoff_ms(o->fruitless_tries + 1, o->jitter),
                       a))
        return true;
    a->generation = p->generation;
    return plan_choose_action(a, DC_ACT_CREATE_WORKER);
}

static bool await_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;

    if (w->outdated) {
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WorkerOutdated",
                    "PodTemplate decant-worker was changed before the worker pod of PV %s "
                    "started; recreating the pod",
                    o->temporary_pvc.volume_name);
        return plan_drop_worker(o, a);
    }
    if (plan_replace_unstarted(o, a))
        return true;
    if (plan_has_text(w->reason))
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, w->reason,
            "the worker pod of PV %s is not running; the cluster retries automatically: %.400s",
            o->temporary_pvc.volume_name, w->message);
    else
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WorkerStarting",
                    "starting a worker pod to populate PV %s", o->temporary_pvc.volume_name);
    return plan_choose_action(a, DC_ACT_REST);
}

/*
 * A new pod gets a new certificate and a new address. It could not reuse a one-time link, and a
 * node that is down would never confirm the deletion of the old one.
 */
static bool replace_unreachable(const struct dc_observed *o, struct dc_action *a)
{
    if (o->fill.contact_failures <= UNREACHABLE_MAX || o->worker.down ||
        o->source.single_request)
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "WorkerUnreachable",
                "replacing the worker pod on node %s, because it does not respond (%s)",
                o->worker.node, o->fill.message);
    return plan_drop_worker(o, a);
}

static const char *describe_transfer(enum dc_writer writer)
{
    return writer == DC_WRITER_TWO_WORKERS          ? ", from node to node"
           : writer == DC_WRITER_WORKER_WITH_READER ? ", through a reader pod"
                                                    : "";
}

/* Sends StartFill to a running pod whose fill has not started, or has an unknown state. */
static bool start_fill(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_fill *f = &o->fill;
    uint64_t wait_ms = SILENT_MS;

    if (f->contact_failures > SILENT_MAX) {
        wait_ms = dc_plan_backoff_ms(f->contact_failures - SILENT_MAX, o->jitter);
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "WorkerUnreachable",
            "the worker pod on node %s that populates PV %s does not answer; retrying "
            "automatically%s (%s)",
            o->worker.node, o->temporary_pvc.volume_name,
            o->worker.down ? "; if that node is permanently gone, delete its Node object" : "",
            f->message);
    }
    if (f->contact_failures > 0 && plan_must_wait(o, f->at_ms, wait_ms, a))
        return true;
    if (plan_secrets(o, DC_PHASE_Filling, a))
        return true;
    if (f->contact_failures == 0 && o->temporary_pvc.strategy == DC_STRATEGY_COPY)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Filling",
                    "copying %s %s to PV %s with a worker pod on node %s (copy%s: %s)",
                    plan_origin_kind(o), o->origin.name, o->temporary_pvc.volume_name,
                    o->worker.node, describe_transfer(o->temporary_pvc.route.writer),
                    o->temporary_pvc.why);
    else if (f->contact_failures == 0)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Filling",
                    "populating PV %s on node %s", o->temporary_pvc.volume_name,
                    o->worker.node);
    a->node = o->worker.node;
    a->generation = o->temporary_pvc.generation;
    return plan_choose_action(a, DC_ACT_START_FILL);
}

/* Returns false once the pod has reported on its fill. */
static bool run_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;
    enum dc_obs_fill_state fill = o->fill.state;
    bool again = dc_failure_is_temporary(o->fill.reason, o->fill.retryable) && !o->fill.changed;

    if (fill == DC_FILL_SUCCEEDED || (fill == DC_FILL_FAILED && !again))
        return false;
    if (o->temporary_pvc.generation < 1)
        return plan_record_fill(o->temporary_pvc.node, 1, a);
    if (o->writer.lost && !o->writer.can_be_fenced)
        return plan_leave_lost_writer(o, a);
    if (o->writer.unrecorded) {
        a->node = w->node;
        return plan_choose_action(a, DC_ACT_RECORD_WRITER);
    }
    if (w->state == DC_WORKER_NONE) {
        /* The pod vanished without being seen to end, so it was force-deleted. */
        if (fill != DC_FILL_UNKNOWN && fill != DC_FILL_FAILED)
            return retry_deleted_pod(o, a);
        if (fill == DC_FILL_FAILED)
            return false;
        return create_worker(o, a);
    }
    if (!w->current || w->deleting || w->state == DC_WORKER_ENDED)
        return handle_lost_pod(o, a);
    if (w->lacks_source_pod) {
        a->generation = o->temporary_pvc.generation;
        return plan_choose_action(a, DC_ACT_CREATE_WORKER);
    }
    if (w->state == DC_WORKER_WAITS)
        return await_worker(o, a);
    if (fill != DC_FILL_UNKNOWN)
        return false;
    if (replace_unreachable(o, a))
        return true;
    return start_fill(o, a);
}

static bool restart_to_replay_journal(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->origin.skips_journal || o->temporary_pvc.replays_journal ||
        o->fill.state == DC_FILL_SUCCEEDED)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "JournalNotReplayed",
                "%s ignores the journal of a read-only volume, so files could be missing: "
                "starting over with a pod that mounts it writable",
                o->origin.driver);
    return plan_start_over(o, a);
}

/*
 * Checkpoints are saved on the temporary PVC, because a drain can evict the worker pod and the
 * controller together.
 */
static bool checkpoint_due(const struct dc_observed *o, struct dc_action *a)
{
    return o->worker.unsaved && !plan_must_wait(o, o->worker.saved_ms, CHECKPOINT_MS, a);
}

bool plan_write_by_worker(const struct dc_observed *o, struct dc_action *a)
{
    if (restart_to_replay_journal(o, a) || plan_discard_invalid_copy(o, a) ||
        plan_await_upload_client(o, a) || plan_replace_failing(o, a) ||
        plan_prepare_reader(o, a) || run_worker(o, a))
        return true;
    if (o->fill.state == DC_FILL_RUNNING) {
        if (!plan_report_progress(o, o->worker.node, a) || plan_end_second_agent(o, a))
            return true;
        return plan_choose_action(a, checkpoint_due(o, a) ? DC_ACT_RECORD_CHECKPOINT
                                                          : DC_ACT_REST);
    }
    (void)plan_conclude_fill(o, a);
    plan_explain_reader_failure(o, a);
    /* The temporary PVC keeps its finalizer until the pod is gone. */
    a->removes_finalizer = false;
    a->writer_stopped = o->fill.use == DC_USE_IDLE;
    /* When an upload pauses, any agent can wait for it in place of the pod. */
    if (o->fill.use != DC_USE_WRITES && !plan_has_text(o->second_agent.node))
        a->source_node = o->agents.any_node;
    return true;
}
