// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_cleanup.c - cleans up after a deleted PVC or an abandoned attempt.
 *
 * The writer is stopped first, so that its volume is never removed under it. Then the reclaim
 * policy is set, the temporary PVC is deleted, and its finalizer is removed.
 *
 * The user's PVC normally keeps our finalizer until the end. It is released earlier if it was
 * waiting for an upload, or if the cleanup takes too long. Temporary objects carry its UID, so
 * they can be cleaned up without it.
 */
#include "plan/steps.h"

/* How long a pod may outlast its grace period before a warning is reported. */
#define STUCK_MS 30000u
/* How long a terminating PVC, and thus its namespace, waits for a node or a driver. */
#define HOLD_MS 120000u
/* With the back-off, this many calls to an agent take about ten minutes. */
#define UNANSWERED_CALLS 17u

bool plan_drop_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;

    if (w->state == DC_WORKER_NONE)
        return false;
    if (!w->deleting)
        return plan_choose_action(a, DC_ACT_DELETE_WORKER);
    if (!plan_must_wait(o, w->overdue_ms, STUCK_MS, a))
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "WorkerStuck",
                    "waiting for pod %s, which is stuck terminating on node %s%s", w->name,
                    w->node,
                    w->down ? ": that node is down; if it is permanently gone, delete the Node "
                              "object, or taint it node.kubernetes.io/out-of-service"
                            : ", which is up; check the kubelet's log");
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_withdraw_reader(const struct dc_observed *o, struct dc_action *a)
{
    if (o->reader.requested == DC_READS_NOTHING)
        return false;
    return plan_choose_action(a, DC_ACT_REQUEST_READER);
}

/* The reader goes first, because a user's pod or a deleted PVC may be waiting for it. */
bool plan_drop_pods(const struct dc_observed *o, struct dc_action *a)
{
    if (plan_withdraw_reader(o, a) || plan_drop_worker(o, a))
        return true;
    if (o->reader.state == DC_OBS_READER_NONE)
        return false;
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_drop_copy_source(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->copy_source.exists)
        return false;
    if (o->copy_source.foreign)
        return plan_choose_action(a, DC_ACT_RETURN_VOLUME);
    if (plan_await_late_scratch_volume(o, a))
        return true;
    return plan_choose_action(a, o->copy_source.deleting ? DC_ACT_REST
                                                         : DC_ACT_DELETE_COPY_SOURCE);
}

/*
 * Wait for CreateSnapshot to finish before deleting. Deleting earlier gains nothing, and
 * csi-snapshotter up to 8.7 may then miss the deletion until its resync 15 minutes later.
 */
bool plan_drop_snapshot(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_shared_snapshot *h = &o->shared_snapshot;

    if (!h->exists || h->shared)
        return false;
    return plan_choose_action(a,
                              h->deleting || h->taking ? DC_ACT_REST : DC_ACT_DELETE_SNAPSHOT);
}

bool plan_drop_clone_objects(const struct dc_observed *o, struct dc_action *a)
{
    return plan_drop_copy_source(o, a) || plan_drop_snapshot(o, a) ||
           plan_choose_action(a, DC_ACT_REST);
}

/* If deleting the snapshot may be slow, do it after the PVC's finalizer has been removed. */
static bool drop_last_snapshot(const struct dc_observed *o, struct dc_action *a)
{
    return !(o->shared_snapshot.lingers && o->claim.finalizer) && plan_drop_snapshot(o, a);
}

/* Whether the PV is still bound to the temporary PVC, and would be released with it. */
static bool is_bound_to_temporary_pvc(const struct dc_observed *o)
{
    return plan_text_equals(o->volume.claim_uid, o->temporary_pvc.uid);
}

/*
 * Whether an agent may still be running the fill. A fill needs a PV unless it waits for an
 * upload, and runs until it ends or its cancellation is confirmed.
 */
static bool may_be_writing(const struct dc_observed *o)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;
    enum dc_obs_fill_state state = o->fill.state;

    bool begun = plan_has_text(p->volume_name) || p->awaits_volume_name;
    if (!begun || p->generation < 1 || !plan_has_text(p->node) || plan_has_text(p->populated) ||
        p->route.writer != DC_WRITER_AGENT)
        return false;
    if (state == DC_FILL_FAILED)
        return o->fill.restarted; /* A delayed StartFill could still resume the fill. */
    return state == DC_FILL_UNKNOWN || state == DC_FILL_RUNNING;
}

/*
 * An attached volume is never taken from a node that is up: its device could be given to
 * another volume while the agent writes to it.
 */
bool plan_can_abandon_agent(const struct dc_observed *o)
{
    return o->fill.contact_failures >= UNANSWERED_CALLS && o->writer.unreachable &&
           o->writer.has_other_node && o->temporary_pvc.route.storage == DC_STORAGE_PRIVATE &&
           o->temporary_pvc.route.supply != DC_SUPPLY_STATIC && !o->attachment.exists &&
           !dc_read_lock_exists(&o->read_lock);
}

bool plan_cancel_fill(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    /* The agent cannot confirm the cancellation, so the volume is never used again. */
    if (o->agents.fill_node_gone || plan_can_abandon_agent(o))
        return false;
    if (!o->agents.on_fill_node) {
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "AgentLost",
                    "waiting for the decant-node agent on node %s to release PV %s: %s",
                    p->node, p->volume_name, plan_agent_advice(o->agents.fill_node_down));
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (o->fill.contact_failures > 0 &&
        plan_must_wait(o, o->fill.at_ms,
                       dc_plan_backoff_ms(o->fill.contact_failures, o->jitter), a))
        return true;
    a->node = p->node;
    a->generation = p->generation;
    return plan_choose_action(a, DC_ACT_CANCEL_FILL);
}

bool plan_stop_writer(const struct dc_observed *o, struct dc_action *a)
{
    if (plan_drop_pods(o, a))
        return true;
    if (may_be_writing(o) && plan_cancel_fill(o, a))
        return true;
    return plan_end_second_agent(o, a) || plan_unlock_source(o, a) || plan_detach(o, a);
}

/*
 * Sets the reclaim policy before the temporary PVC is deleted. Returns false if no change is
 * needed.
 */
static bool set_reclaim_policy(const struct dc_observed *o, struct dc_action *a)
{
    const enum dc_disposal disposal = dc_choose_disposal(dc_attempt_of(o));

    if (!is_bound_to_temporary_pvc(o) || disposal == DC_DISPOSE_BY_POLICY)
        return false;
    return plan_choose_action(a, disposal == DC_DISPOSE_DELETE ? DC_ACT_RECLAIM_DELETE
                                                               : DC_ACT_RECLAIM_RETAIN);
}

bool plan_discard(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (!p->ours) /* A pod or attachment can remain if the temporary PVC was force-deleted. */
        return plan_drop_worker(o, a) || plan_unlock_source(o, a) || plan_detach(o, a) ||
               plan_drop_copy_source(o, a) || drop_last_snapshot(o, a);
    if (plan_stop_writer(o, a))
        return true;
    if (is_bound_to_temporary_pvc(o) && o->volume.foreign)
        return plan_choose_action(a, DC_ACT_RETURN_VOLUME);
    if (set_reclaim_policy(o, a))
        return true;
    if (!p->deleting) {
        a->discards = true;
        return plan_choose_action(a, DC_ACT_DELETE_TEMPORARY_PVC);
    }
    /* Wait for the temporary PVC to disappear. */
    if (!p->finalizer)
        return plan_choose_action(a, DC_ACT_REST);
    if (plan_await_late_volume(o, a))
        return true;
    a->unused = !dc_writer_is_pod(p->route.writer) && !p->used;
    return plan_choose_action(a, DC_ACT_RELEASE_TEMPORARY_PVC);
}

bool plan_start_over(const struct dc_observed *o, struct dc_action *a)
{
    bool more = plan_discard(o, a);

    a->discards = false;
    return more;
}

/* Removes our finalizer. If the PVC has no PV and no pod, pvc-protection is removed too. */
static bool release_claim(const struct dc_observed *o, struct dc_action *a)
{
    a->unused = !plan_has_text(o->claim.volume_name) && !o->claim.used;
    return plan_choose_action(a, DC_ACT_DROP_FINALIZER);
}

/*
 * Replaces the cleanup action `a` with releasing the user's PVC once that has waited for
 * HOLD_MS. Always returns true.
 */
static bool limit_deletion_delay(const struct dc_observed *o, struct dc_action *a)
{
    uint64_t passed_ms = o->now_ms - o->claim.deleting_ms;

    if (!o->claim.finalizer || o->claim.deleting_ms == 0)
        return true;
    if (passed_ms < HOLD_MS) {
        plan_wake_within(a, HOLD_MS - passed_ms);
        return true;
    }
    const struct dc_report was = a->report;
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "CleanupDelayed",
                "the PVC's temporary objects in the volumes namespace could not be removed "
                "yet. Decant keeps trying, without blocking the PVC: %.400s",
                o->fill.waits_for == DC_WAIT_TARGET
                    ? "writes to the storage do not complete; check whether it is full"
                    : was.message);
    return release_claim(o, a);
}

bool plan_deleted_claim(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_claim *u = &o->claim;

    if (u->exists && !u->deleting)
        return false;
    plan_report(a, DC_PHASE_Failed, DC_EVENT_NONE, "ClaimDeleted",
                "the PVC is being deleted; stopping the transfer and discarding its data");
    bool held = u->exists && u->finalizer;
    bool awaits = o->temporary_pvc.ours && !plan_has_text(o->temporary_pvc.populated);
    /*
     * Thousands of PVCs may be waiting for uploads and be deleted together, so release them
     * before their temporary PVCs.
     */
    bool goes_first = held && awaits && plan_text_equals(u->source_kind, "Upload");

    if (goes_first ? plan_stop_writer(o, a) : plan_discard(o, a))
        return limit_deletion_delay(o, a);
    return held ? release_claim(o, a) : plan_choose_action(a, DC_ACT_FORGET);
}

/* --- Uninstalling --- */

/*
 * When Decant is uninstalled, unfinished PVCs are released. Otherwise our finalizers would
 * block their deletion, and that of the volumes namespace. Populated PVs are still bound as
 * usual.
 */

/* Whether the PVC is bound or about to be, so that finishing it takes only a moment. */
static bool is_filled(const struct dc_observed *o)
{
    const struct dc_obs_claim *u = &o->claim;

    return plan_has_text(u->volume_name) || u->lost ||
           plan_text_equals(o->volume.claim_uid, u->uid) ||
           (o->temporary_pvc.ours && plan_has_text(o->temporary_pvc.populated) &&
            !plan_has_text(o->temporary_pvc.failed_reason)) ||
           o->volume.history == DC_HISTORY_GIVEN_TO_CLAIM;
}

bool plan_uninstall(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->releasing || is_filled(o))
        return false;
    /*
     * After a restore of etcd, the PV may arrive with a user's data. Wait in order to retain
     * it.
     */
    if (o->volume.history == DC_HISTORY_MAYBE_USED && !o->volume.exists)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "Uninstalling",
                "Decant is being uninstalled; populating this PVC starts over when Decant is "
                "installed again");
    if (plan_discard(o, a))
        return true;
    return plan_choose_action(a, o->claim.finalizer ? DC_ACT_DROP_FINALIZER : DC_ACT_FORGET);
}
