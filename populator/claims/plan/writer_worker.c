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
    a->from = o->export.over ? "" : o->export.node;
    return plan_record_next(o, o->hidden.sends, a);
}

static bool count_lost(const struct dc_observed *o, const char *reason, const char *message,
                       struct dc_action *a)
{
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, reason,
                "the worker pod was lost; a new one resumes automatically: %s", message);
    return record_next(o, a);
}

static bool count_deleted(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->worker.shared)
        return count_lost(o, "WorkerDeleted", "the pod was deleted during the transfer", a);
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WorkerNotShared",
                "PV %s gets its own worker pod, so that it does not delay the other PVCs that "
                "shared the previous one",
                o->hidden.volume_name);
    return record_next(o, a);
}

/* Handles a worker pod that is terminating or has ended before its fill. */
static bool handle_lost(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;
    bool ended = w->state == DC_WORKER_ENDED;
    /* A pod that was deleted before it ran does not count as a failed try. */
    bool was_at_it = w->started || (ended && !w->deleting);

    if (w->current && w->generation >= o->hidden.generation && was_at_it) {
        if (ended && plan_set(w->reason))
            return count_lost(o, w->reason, w->message, a);
        return count_deleted(o, a);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "WaitingForWorker",
                "waiting for the previous worker pod of PV %s to terminate",
                o->hidden.volume_name);
    /* Record an empty node name, which means that the writer has stopped. */
    if (o->writer.exited && plan_set(o->writer.node))
        return plan_do(a, DC_ACT_RECORD_WRITER);
    return plan_drop_worker(o, a);
}

static bool create_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;
    const struct dc_obs_worker *w = &o->worker;

    if (o->agents.stranded) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                    "no node is left that can reach PV %s; starting over with another volume",
                    p->volume_name);
        return plan_discard(o, a);
    }
    if (plan_await_slot(o, a))
        return true;
    if (!w->possible) {
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "WorkerTemplateMissing",
                    "waiting for PodTemplate decant-worker, which is required to populate PV "
                    "%s: apply deploy/worker (Helm: set worker.enabled=true)",
                    p->volume_name);
        return plan_do(a, DC_ACT_REST);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WorkerStarting",
                "starting a worker pod to populate PV %s", p->volume_name);
    if (p->generation > 1 && !w->shared &&
        plan_must_wait(o, w->ended_ms, dc_plan_backoff_ms(o->idle + 1, o->jitter), a))
        return true;
    a->generation = p->generation;
    return plan_do(a, DC_ACT_CREATE_WORKER);
}

static bool await_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;

    if (w->outdated) {
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WorkerOutdated",
                    "PodTemplate decant-worker was changed before the worker pod of PV %s "
                    "started; recreating the pod",
                    o->hidden.volume_name);
        return plan_drop_worker(o, a);
    }
    if (plan_replace_unstarted(o, a))
        return true;
    if (plan_set(w->reason))
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, w->reason,
            "the worker pod of PV %s is not running; the cluster retries automatically: %.400s",
            o->hidden.volume_name, w->message);
    else
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WorkerStarting",
                    "starting a worker pod to populate PV %s", o->hidden.volume_name);
    return plan_do(a, DC_ACT_REST);
}

/*
 * A new pod gets a new certificate and a new address. It could not reuse a one-time link, and a
 * node that is down would never confirm the deletion of the old one.
 */
static bool replace_unreachable(const struct dc_observed *o, struct dc_action *a)
{
    if (o->fill.lost <= UNREACHABLE_MAX || o->worker.down || o->source.single_request)
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "WorkerUnreachable",
                "replacing the worker pod on node %s, because it does not respond (%s)",
                o->worker.node, o->fill.message);
    return plan_drop_worker(o, a);
}

/* Sends StartFill to a running pod whose fill has not started, or has an unknown state. */
static bool start_fill(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_fill *f = &o->fill;
    uint64_t wait_ms = SILENT_MS;

    if (f->lost > SILENT_MAX) {
        wait_ms = dc_plan_backoff_ms(f->lost - SILENT_MAX, o->jitter);
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "WorkerUnreachable",
            "the worker pod on node %s that populates PV %s does not answer; retrying "
            "automatically%s (%s)",
            o->worker.node, o->hidden.volume_name,
            o->worker.down ? "; if that node is permanently gone, delete its Node object" : "",
            f->message);
    }
    if (f->lost > 0 && plan_must_wait(o, f->at_ms, wait_ms, a))
        return true;
    if (plan_secrets(o, DC_PHASE_Filling, a))
        return true;
    if (f->lost == 0 && o->hidden.strategy == DC_STRATEGY_COPY)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Filling",
                    "copying %s %s to PV %s with a worker pod on node %s (copy%s: %s)",
                    plan_origin_kind(o), o->origin.name, o->hidden.volume_name, o->worker.node,
                    o->hidden.route.writer == DC_WRITER_TWO_WORKERS ? ", from node to node"
                                                                    : "",
                    o->hidden.why);
    else if (f->lost == 0)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Filling",
                    "populating PV %s on node %s", o->hidden.volume_name, o->worker.node);
    a->node = o->worker.node;
    a->generation = o->hidden.generation;
    return plan_do(a, DC_ACT_START_FILL);
}

/* Returns false once the pod has reported on its fill. */
static bool run_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;
    enum dc_obs_fill_state fill = o->fill.state;
    bool again = dc_plan_passes(o->fill.reason, o->fill.retryable) && !o->fill.changed;

    if (fill == DC_FILL_SUCCEEDED || (fill == DC_FILL_FAILED && !again))
        return false;
    if (o->hidden.generation < 1)
        return plan_record(o->hidden.node, 1, a);
    if (o->writer.lost && !o->writer.can_be_fenced)
        return plan_leave_lost_writer(o, a);
    if (o->writer.unrecorded) {
        a->node = w->node;
        return plan_do(a, DC_ACT_RECORD_WRITER);
    }
    if (w->state == DC_WORKER_NONE) {
        /* The pod vanished without being seen to end, so it was force-deleted. */
        if (fill != DC_FILL_UNKNOWN && fill != DC_FILL_FAILED)
            return count_deleted(o, a);
        if (fill == DC_FILL_FAILED)
            return false;
        return create_worker(o, a);
    }
    if (!w->current || w->deleting || w->state == DC_WORKER_ENDED)
        return handle_lost(o, a);
    if (w->half) {
        a->generation = o->hidden.generation;
        return plan_do(a, DC_ACT_CREATE_WORKER);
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
    if (!o->origin.skips_journal || o->hidden.replays || o->fill.state == DC_FILL_SUCCEEDED)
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
    if (restart_to_replay_journal(o, a) || plan_copy_spoilt(o, a) || plan_await_sender(o, a) ||
        plan_replace_failing(o, a) || run_worker(o, a))
        return true;
    if (o->fill.state == DC_FILL_RUNNING) {
        if (!plan_report_progress(o, o->worker.node, a) || plan_end_export(o, a))
            return true;
        return plan_do(a, checkpoint_due(o, a) ? DC_ACT_RECORD_CHECKPOINT : DC_ACT_REST);
    }
    (void)plan_conclude_fill(o, a);
    /* The temporary PVC keeps its finalizer until the pod is gone. */
    a->releases = false;
    a->writer_stopped = o->fill.use == DC_USE_IDLE;
    /* When an upload pauses, any agent can wait for it in place of the pod. */
    if (o->fill.use != DC_USE_WRITES && !plan_set(o->export.node))
        a->from = o->agents.any_node;
    return true;
}
