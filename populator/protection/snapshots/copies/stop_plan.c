// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/stop_plan.c - one function for each phase of stopping and starting. */
#include "snapshots/copies/stop_plan.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/num.h"
#include "workloads/groups.h"
#include "workloads/lock.h"
#include "workloads/read_only_users.h"
#include "workloads/turns.h"

static const char *const phases[] = {
    [DC_WS_COPY_NONE] = "",
    [DC_WS_COPY_WAITING] = "Waiting",
    [DC_WS_COPY_CHECKING] = "Checking",
    [DC_WS_COPY_PROVISIONING] = "Provisioning",
    [DC_WS_COPY_STOPPING] = "Stopping",
    [DC_WS_COPY_COPYING] = "Copying",
    [DC_WS_COPY_STARTING] = "Starting",
    [DC_WS_COPY_FINISHED] = "Finished",
    [DC_WS_COPY_STORED] = "Stored",
};

const char *dc_ws_copy_phase_name(enum dc_ws_copy_phase phase)
{
    return phases[phase];
}

enum dc_ws_copy_phase dc_ws_get_copy_phase(const json_t *snapshot)
{
    enum dc_ws_copy_phase phase = DC_WS_COPY_STORED;

    while (phase != DC_WS_COPY_NONE &&
           !dc_json_text_is(snapshot, "status.copy.phase", phases[phase]))
        phase--;
    return phase;
}

/*
 * Pods that do not terminate need not use up the whole timeout. Provisioning causes no
 * downtime, so a short timeout does not apply to it.
 */
static bool uses_snapshot_deadline(const json_t *snapshot)
{
    const bool is_earlier = dc_json_int(snapshot, "spec.deadlineSeconds") <
                            dc_json_int(snapshot, "spec.copy.timeoutSeconds");

    return dc_ws_get_copy_phase(snapshot) ==
           (is_earlier ? DC_WS_COPY_STOPPING : DC_WS_COPY_PROVISIONING);
}

/* Each group has its own time. The wait for a turn does not count. */
int64_t dc_ws_get_stop_deadline(const json_t *snapshot)
{
    const int64_t limit_s =
        dc_json_int(snapshot, uses_snapshot_deadline(snapshot) ? "spec.deadlineSeconds"
                                                               : "spec.copy.timeoutSeconds");

    if (dc_json_bool(snapshot, "status.stopped"))
        return dc_stop_get_time(snapshot) + limit_s;
    const int64_t since_s = DC_MAX(dc_time_s(snapshot, "metadata.creationTimestamp"),
                                   dc_time_s(snapshot, "status.copy.endTime"));

    return DC_MAX(since_s, dc_turn_get_time(snapshot)) + limit_s +
           (dc_turn_is_queued(snapshot) ? DC_TURN_WAIT_MAX_S : 0);
}

/* --- The current group --- */

static bool is_current(const json_t *snapshot, const json_t *volume)
{
    return dc_group_get_turn(json_object_get(snapshot, "status"), volume) == DC_GROUP_CURRENT;
}

static bool is_group_captured(const json_t *snapshot)
{
    const json_t *status = json_object_get(snapshot, "status"), *volume;
    size_t i;

    if (!dc_group_has_next(status))
        return dc_json_str(status, "creationTime") != NULL;
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (is_current(snapshot, volume) && !dc_json_str(volume, "creationTime"))
            return false;
    return true;
}

/* A finished pod counts only if it was created after the copying began. */
static bool may_write(const json_t *pod, const json_t *snapshot)
{
    const int64_t began_s = dc_time_s(snapshot, "status.copy.startTime");
    const bool is_new = began_s != 0 && dc_time_s(pod, "metadata.creationTimestamp") > began_s;
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume) {
        const char *claim = dc_json_text_or_empty(volume, "claimName");

        if (is_current(snapshot, volume) && !dc_stop_tolerates_pod(volume, pod) &&
            (is_new ? dc_workload_pod_holds_pvc(pod, claim)
                    : dc_workload_pod_uses_pvc(pod, claim)))
            return true;
    }
    return false;
}

/* Returns the name of a pod that may write to the PVCs, or NULL. */
static const char *find_writer(const struct dc_ws_stop_facts *f)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (f->stop.pods, i, pod)
        if (may_write(pod, f->snapshot))
            return dc_name(pod);
    return NULL;
}

/* --- The phases --- */

/* Sets the message. With a `failure`, the snapshot fails for that reason. */
__attribute__((format(printf, 3, 4))) static void set_progress(struct dc_ws_stop_plan *p,
                                                               const char *failure,
                                                               const char *fmt, ...)
{
    va_list args;

    p->failure = failure;
    va_start(args, fmt);
    (void)vsnprintf(p->message, sizeof p->message, fmt, args);
    va_end(args);
}

/*
 * Waits for another operation on the same workload or PVCs. Gives up the lock if that operation
 * has already stopped the workload, or has precedence.
 */
static void wait_for_lock(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *p)
{
    if (dc_json_bool(f->conflict, "status.stopped") ||
        dc_lock_has_precedence(f->conflict, f->snapshot))
        p->phase = DC_WS_COPY_WAITING;
    set_progress(p, NULL, "waiting for %s %s, which uses the same workload or PVCs",
                 dc_lock_get_kind(f->conflict), dc_name(f->conflict));
}

/* A restore may be urgent, so it does not wait for a snapshot that is itself waiting. */
static void wait_before_stop(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *p)
{
    p->is_queued = f->verdict.result == DC_STOP_QUEUE;
    if (dc_json_at(f->conflict, "spec.target"))
        set_progress(p, "InUse",
                     "WorkloadRestore %s needs the workload. Take the snapshot afterwards",
                     dc_name(f->conflict));
    else
        set_progress(p, NULL, "%s", f->verdict.message);
}

static void plan_provisioning(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *p)
{
    p->phase = DC_WS_COPY_PROVISIONING;
    p->is_queued = false;
    if (!f->are_copies_provisioned) {
        set_progress(p, NULL, "provisioning the copies");
    } else if (f->verdict.result != DC_STOP_PROCEED) {
        wait_before_stop(f, p);
    } else {
        p->phase = DC_WS_COPY_STOPPING;
        set_progress(p, NULL, "stopping the workload");
    }
}

static void plan_checks(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *p)
{
    const bool is_first = dc_group_get_current(dc_stop_get_status(&f->stop)) == 0;

    if (p->phase == DC_WS_COPY_WAITING || (is_first && dc_stop_observe(&f->stop).has_changed))
        p->action = DC_WS_STOP_BEGIN_AGAIN;
    else if (f->verdict.result == DC_STOP_REFUSE)
        set_progress(p, f->verdict.reason, "%s", f->verdict.message);
    else if (f->verdict.is_outdated && f->verdict.result == DC_STOP_WAIT)
        wait_before_stop(f, p); /* Without provisioning, because a Clone keeps its source. */
    else if (f->verdict.is_outdated)
        p->action = DC_WS_STOP_BEGIN_AGAIN;
    else if (!dc_kube_has_finalizer(f->snapshot, DC_WS_START_FINALIZER))
        p->action = DC_WS_STOP_ADD_FINALIZER;
    else if (!f->passed_dry_run && p->phase == DC_WS_COPY_CHECKING)
        p->action = DC_WS_STOP_DRY_RUN;
    else
        plan_provisioning(f, p);
}

static void plan_stopped(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *p)
{
    const struct dc_stop_state state = dc_stop_observe(&f->stop);
    const char *pod = find_writer(f);

    if (state.restarted) {
        set_progress(p, "TargetRestarted",
                     "%s was started again before its volumes were copied. Pause the operator "
                     "or GitOps tool that starts it",
                     state.restarted);
    } else if (state.needs_stop && p->phase == DC_WS_COPY_STOPPING &&
               f->verdict.result != DC_STOP_PROCEED) {
        /* Something changed just before the fence was up. No fence stands during a wait. */
        p->phase = DC_WS_COPY_STARTING;
        set_progress(p, f->verdict.reason, "%s", f->verdict.message);
    } else if (state.needs_stop && (p->phase == DC_WS_COPY_STOPPING || !pod)) {
        p->action = DC_WS_STOP_WORKLOADS;
    } else if (pod && p->phase == DC_WS_COPY_STOPPING) {
        set_progress(p, NULL, "waiting for pod %s to terminate", pod);
    } else if (pod) {
        set_progress(p, "InUse",
                     "pod %s used the PVCs while they were being copied. Take the snapshot at "
                     "another time",
                     pod);
    } else if (is_group_captured(f->snapshot)) {
        p->phase = DC_WS_COPY_STARTING;
        set_progress(p, NULL, "starting the workload");
    } else {
        p->phase = DC_WS_COPY_COPYING;
        set_progress(p, NULL, "copying the volumes");
    }
}

static void plan_progress(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *p)
{
    const bool is_stopped = p->phase >= DC_WS_COPY_STOPPING;
    const bool is_overdue = f->now_s >= dc_ws_get_stop_deadline(f->snapshot);
    const bool is_locked_out = f->conflict && p->phase < DC_WS_COPY_PROVISIONING;

    if (is_overdue && is_locked_out)
        set_progress(
            p, "DeadlineExceeded",
            "timed out while waiting for %s %s, which uses the same workload or PVCs. Check "
            "its status",
            dc_lock_get_kind(f->conflict), dc_name(f->conflict));
    else if (is_overdue)
        set_progress(p, "DeadlineExceeded", "timed out while %s. To allow more time, raise %s",
                     dc_json_text_or_empty(f->snapshot, "status.copy.message"),
                     uses_snapshot_deadline(f->snapshot)
                         ? "spec.deadlineSeconds"
                         : "--stop-timeout (spec.copy.timeoutSeconds)");
    else if (is_locked_out)
        wait_for_lock(f, p);
    else if (f->rejection)
        set_progress(p, "NotAllowed", "%s", f->rejection);
    else if (f->lost_node && p->phase != DC_WS_COPY_COPYING)
        set_progress(
            p, "NodeNotReady",
            "node %s is not Ready, so its pods may keep writing to the volumes. Repair the "
            "node first",
            f->lost_node);
    else if (!f->stop.pods && f->verdict.result == DC_STOP_QUEUE)
        wait_before_stop(f, p);
    else if (!f->stop.pods)
        p->action = DC_WS_STOP_READ;
    else if (is_stopped)
        plan_stopped(f, p);
    else
        plan_checks(f, p);
}

static void plan_next_stop(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *p)
{
    const json_t *status = json_object_get(f->snapshot, "status");
    const bool is_captured = is_group_captured(f->snapshot);

    if (dc_json_at(status, "copy.failure") || (is_captured && !dc_group_has_next(status))) {
        p->phase = DC_WS_COPY_FINISHED;
    } else {
        p->phase = DC_WS_COPY_PROVISIONING;
        p->advances_group = is_captured;
    }
}

/* Starting has no deadline, and is retried until it succeeds. */
static void plan_start(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *p)
{
    if (!f->stop.workloads)
        p->action = DC_WS_STOP_READ;
    else if (dc_stop_observe(&f->stop).needs_start)
        p->action = DC_WS_START_WORKLOADS;
    else
        plan_next_stop(f, p);
    if (f->rejection)
        set_progress(p, NULL, "the workload cannot be started: %s", f->rejection);
}

void dc_ws_plan_stop(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *ret)
{
    *ret = (struct dc_ws_stop_plan){.phase = dc_ws_get_copy_phase(f->snapshot),
                                    .is_queued = dc_turn_is_queued(f->snapshot)};
    if (ret->phase == DC_WS_COPY_NONE || ret->phase >= DC_WS_COPY_FINISHED)
        ret->action = DC_WS_STOP_REMOVE_FINALIZER;
    else if (ret->phase == DC_WS_COPY_STARTING)
        plan_start(f, ret);
    else if (dc_json_is_deleting(f->snapshot) ||
             !dc_json_text_is(f->snapshot, "status.phase", "InProgress"))
        set_progress(ret, "CopyFailed", "the snapshot failed or was deleted");
    else
        plan_progress(f, ret);
    ret->is_queued &= !ret->failure;
    if (ret->failure)
        ret->phase =
            ret->phase >= DC_WS_COPY_STOPPING ? DC_WS_COPY_STARTING : DC_WS_COPY_FINISHED;
}
