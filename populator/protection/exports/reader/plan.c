// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/plan.c - decides when to attach a volume to an agent or worker pod, and when
 * to release it.
 */
#include "exports/reader/plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define ATTACH_S 1   /* The polling interval while an agent attaches the volume. */
#define LOCK_S   30  /* How often to check for the admission policy while attaching. */
#define COPY_S   600 /* How often to check whether a snapshot copy has stalled. */

void dc_ex_plan_report(struct dc_ex_plan *p, enum dc_ex_phase phase, const char *reason,
                       const char *fmt, ...)
{
    va_list ap;

    p->phase = phase;
    p->reason = reason;
    va_start(ap, fmt);
    (void)vsnprintf(p->message, sizeof p->message, fmt, ap);
    va_end(ap);
}

void dc_ex_plan_begin(const struct dc_ex_observed *o, struct dc_ex_plan *ret)
{
    *ret = (struct dc_ex_plan){
        .node = o->node, .generation = o->generation, .wake_s = DC_EX_NEVER};
    dc_ex_plan_report(ret, DC_EX_PENDING, "Starting", "the volume is being attached");
}

bool dc_ex_waits_for_retry(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (!o->failure[0] || o->now_s >= o->retry_s)
        return false;
    dc_ex_plan_report(p, DC_EX_PENDING, o->failure, "%s", o->failure_text);
    p->wake_s = o->retry_s;
    return true;
}

/* --- Releasing the volume --- */

void dc_ex_plan_release(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (o->worker.wanted) {
        p->node = "";
        if (o->worker.removable)
            p->action = DC_EX_REMOVE_WORKER;
        return;
    }
    if (!o->node[0])
        return;
    if (o->served == DC_EX_STOPPED || o->node_gone)
        p->node = "";
    else if (o->agent_ready)
        p->action = DC_EX_STOP;
}

void dc_ex_plan_end(const struct dc_ex_observed *o, int64_t delete_s, struct dc_ex_plan *p)
{
    dc_ex_plan_release(o, p);
    p->wake_s = delete_s;
    if (o->now_s >= delete_s && p->action == DC_EX_NO_ACTION)
        p->action = DC_EX_DELETE;
}

/* --- The PVC --- */

static void copy_snapshot(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (!o->exists && o->obstacle[0]) {
        dc_ex_plan_report(p, DC_EX_PENDING, o->obstacle, "%s", o->obstacle_text);
        return;
    }
    if (!o->exists && dc_ex_waits_for_retry(o, p))
        return;
    if (o->needs_other_class) {
        dc_ex_plan_report(
            p, DC_EX_PENDING, "Copying",
            "PVC %s cannot be populated from %s, so another StorageClass is tried", o->claim,
            o->snapshot);
        p->action = DC_EX_DELETE_COPY;
        return;
    }
    if (o->copy_has_failed)
        dc_ex_plan_report(p, DC_EX_PENDING, "CopyFailed",
                          "PVC %s cannot be populated from %s: %s", o->claim, o->snapshot,
                          o->copy_trouble);
    else if (o->copy_is_late)
        dc_ex_plan_report(p, DC_EX_PENDING, "CopyStalled",
                          "PVC %s has been waiting for the data of %s for hours. Run: kubectl "
                          "describe pvc %s",
                          o->claim, o->snapshot, o->claim);
    else if (o->copy_trouble[0])
        dc_ex_plan_report(p, DC_EX_PENDING, "Copying",
                          "PVC %s is waiting for the data of %s: %s", o->claim, o->snapshot,
                          o->copy_trouble);
    else
        dc_ex_plan_report(p, DC_EX_PENDING, "Copying",
                          "PVC %s is being populated from %s; it is deleted after use",
                          o->claim, o->snapshot);
    p->wake_s = o->now_s + COPY_S;
    if (!o->exists)
        p->action = DC_EX_COPY;
}

static void replace_broken_view(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (!o->has_own_copy) {
        dc_ex_plan_report(p, DC_EX_PENDING, "Unsupported",
                          "PVC %s is a read-only view of a deleted volume, and may show other "
                          "volumes' files. Recreate the PVC",
                          o->claim);
        return;
    }
    dc_ex_plan_report(p, DC_EX_PENDING, "Copying",
                      "PVC %s is being replaced, because the volume behind its read-only view "
                      "may have been deleted",
                      o->claim);
    if (!o->node[0] && !o->worker.remains)
        p->action = DC_EX_DELETE_COPY;
}

bool dc_ex_waits_for_claim(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (o->snapshot[0] && !o->bound)
        copy_snapshot(o, p);
    else if (o->is_broken_view)
        replace_broken_view(o, p);
    else if (o->unsupported[0])
        dc_ex_plan_report(p, DC_EX_PENDING, "Unsupported", "PVC %s cannot be exported: %s",
                          o->claim, o->unsupported);
    else if (!o->exists)
        dc_ex_plan_report(p, DC_EX_PENDING, "SourceNotFound",
                          "waiting for PVC %s, which does not exist", o->claim);
    else if (!o->bound)
        dc_ex_plan_report(p, DC_EX_PENDING, "SourceNotBound", "waiting for PVC %s to be bound",
                          o->claim);
    else if (o->user[0])
        dc_ex_plan_report(p, DC_EX_PENDING, "SourceInUse",
                          "waiting until no pod uses PVC %s: pod %s may write to it", o->claim,
                          o->user);
    else
        return false;
    dc_ex_plan_release(o, p);
    return true;
}

/* --- Agents --- */

static void choose_agent(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (dc_ex_waits_for_retry(o, p))
        return;
    if (!o->choice[0]) {
        dc_ex_plan_report(p, DC_EX_PENDING, "NoAgent",
                          "no decant-node agent is ready on a node that reaches the volume of "
                          "PVC %s: check %s",
                          o->claim, o->agents);
        return;
    }
    p->node = o->choice;
    p->generation = o->generation + 1;
    p->action = DC_EX_START;
}

static bool keep_attached(const struct dc_ex_observed *o, int64_t poll_s, struct dc_ex_plan *p)
{
    const bool readable = o->served == DC_EX_READABLE;

    if (o->served == DC_EX_STOPPED || o->node_gone) {
        p->node = "";
        return false;
    }
    if (!o->agent_ready) {
        dc_ex_plan_report(p, DC_EX_PENDING, "AgentLost",
                          "waiting for the decant-node agent on node %s, which is not ready",
                          o->node);
        return false;
    }
    if (o->silence)
        dc_ex_plan_report(p, DC_EX_PENDING, "AgentUnreachable",
                          "the decant-node agent on node %s does not respond: %s", o->node,
                          o->silence);
    if (o->outdated || o->silence) {
        p->action = o->outdated ? DC_EX_STOP : DC_EX_START;
        return false;
    }
    /* After a controller restart, the agent may already be serving the volume. */
    p->unknown = o->served == DC_EX_UNKNOWN;
    p->wake_s = o->asked_s + (readable ? poll_s : ATTACH_S);
    if (p->unknown || o->now_s >= p->wake_s ||
        o->now_s < o->asked_s /* The clock was set back. */)
        p->action = DC_EX_START;
    return readable;
}

/* --- Worker pods --- */

/*
 * Returns true if the export needs a new generation. A lost worker pod is replaced within the
 * same generation, unless it was connected to a reader pod.
 */
static bool ends_generation(const struct dc_ex_observed *o)
{
    const bool is_disconnected =
        o->reader.wanted && (o->reader.state != DC_READER_READY || o->reader.is_replaced ||
                             o->worker.state != DC_WORKER_RUNS);

    return o->node[0] && (o->outdated || o->served == DC_EX_STOPPED || is_disconnected);
}

/* A worker pod without a volume can begin another generation once its job has ended. */
static bool is_for_generation(const struct dc_ex_observed *o, int64_t generation)
{
    return o->worker.generation == generation ||
           (o->reader.wanted && (o->node[0] || (o->served == DC_EX_STOPPED &&
                                                strcmp(o->failure, "WorkerUnreachable") != 0)));
}

static bool waits_for_reader(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (!o->reader.wanted)
        return false;
    if (dc_ex_waits_for_retry(o, p))
        return true;
    if (o->reader.state == DC_READER_READY) {
        p->is_prepared = o->awaits_hooks;
        if (o->awaits_hooks)
            dc_ex_plan_report(p, DC_EX_PENDING, "Starting",
                              "waiting until the WorkloadSnapshot lets PVC %s be read",
                              o->claim);
        return o->awaits_hooks;
    }
    dc_ex_plan_report(p, DC_EX_PENDING, "Starting", "waiting for the reader pod of PVC %s%s%s",
                      o->claim, o->reader.message[0] ? ": " : "", o->reader.message);
    return true;
}

static bool run_worker(const struct dc_ex_observed *o, int64_t poll_s, struct dc_ex_plan *p)
{
    const struct dc_ex_worker *w = &o->worker;
    const int64_t generation = o->node[0] ? o->generation : o->generation + 1;
    bool readable = false;

    if (w->stale) {
        dc_ex_plan_release(o, p);
    } else if (ends_generation(o)) {
        p->node = "";
    } else if (o->reader.is_requested && o->reader.state == DC_READER_BLOCKED) {
        dc_ex_plan_report(p, DC_EX_PENDING, "ReaderBlocked", "%s", o->reader.message);
    } else if (w->state == DC_WORKER_NONE || (o->reader.wanted && !o->reader.is_requested)) {
        if (w->awaits_clone)
            dc_ex_plan_report(
                p, DC_EX_PENDING, "Starting",
                "waiting for the CSI driver to create a temporary clone of PVC %s", o->claim);
        if (!dc_ex_waits_for_retry(o, p))
            p->action = DC_EX_CREATE_WORKER;
    } else if (w->deleting) {
        if (!dc_ex_waits_for_retry(o, p))
            dc_ex_plan_report(p, DC_EX_PENDING, "Starting",
                              "waiting for the previous worker pod to terminate");
    } else if (!is_for_generation(o, generation) || w->outdated ||
               w->state == DC_WORKER_ENDED) {
        (void)dc_ex_waits_for_retry(o, p); /* Keep reporting the last failure. */
        p->action = DC_EX_REPLACE_POD;
    } else if (w->state == DC_WORKER_WAITS) {
        if (w->reason[0])
            dc_ex_plan_report(p, DC_EX_PENDING, w->reason, "the worker pod does not start: %s",
                              w->message);
    } else if (o->node[0]) {
        readable = keep_attached(o, poll_s, p);
        p->node = w->node;
    } else if (!waits_for_reader(o, p)) {
        p->node = w->node;
        p->generation = generation;
        p->action = DC_EX_START;
    }
    return readable;
}

bool dc_ex_plan_attach(const struct dc_ex_observed *o, int64_t poll_s, struct dc_ex_plan *p)
{
    if (o->worker.wanted)
        return run_worker(o, poll_s, p);
    if (o->node[0])
        return keep_attached(o, poll_s, p);
    choose_agent(o, p);
    return false;
}

/* --- Read locks --- */

static void await_attachment(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    const struct dc_obs_read_lock *lock = &o->read_lock;

    p->unknown = false;
    p->wake_s = o->now_s + LOCK_S;
    p->action = lock->state == DC_READ_LOCK_NONE ? DC_EX_LOCK : DC_EX_NO_ACTION;
    /* The agent must let go of a volume that has been replaced, or detached by somebody. */
    if (o->node[0] && (lock->state == DC_READ_LOCK_MISPLACED || o->served != DC_EX_UNKNOWN))
        p->action = DC_EX_STOP;
    if (lock->state == DC_READ_LOCK_BUSY)
        dc_ex_plan_report(p, DC_EX_PENDING, "Starting",
                          "waiting for another export or clone to finish reading PVC %s",
                          o->claim);
    else if (lock->error)
        dc_ex_plan_report(
            p, DC_EX_PENDING, "AttachFailed",
            "PVC %s cannot be attached to node %s; the cluster retries automatically: %.300s",
            o->claim, p->node, lock->error);
    else
        dc_ex_plan_report(p, DC_EX_PENDING, "Starting",
                          "attaching PVC %s once no pod references it; new pods cannot use it "
                          "during the export",
                          o->claim);
}

void dc_ex_plan_read_lock(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    const struct dc_obs_read_lock *lock = &o->read_lock;

    if (dc_read_lock_exists(lock) && lock->state != DC_READ_LOCK_RELEASING &&
        (!o->node[0] || o->worker.wanted)) {
        p->node = o->node;
        p->generation = o->generation;
        p->action = DC_EX_UNLOCK;
    } else if (p->action == DC_EX_START && lock->needed &&
               lock->state != DC_READ_LOCK_ATTACHED) {
        await_attachment(o, p);
    }
}
