// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_cleanup.c - taking down: a claim that is deleted or gone, a hidden claim that is discarded.
 *
 * Order: the fill first (no volume is pulled from under a writer), then the volume's reclaim policy, then
 * the hidden claim, then our finalizer on the hidden claim, and the claim's finalizer only when the hidden claim is really gone, or the claim waited for an upload,
 * or that takes too long: what is hidden names the claim by its UID, and is taken down without it just as well.
 */
#include "plan/steps.h"

/* How long after its grace a pod may still be there before people are told. */
#define STUCK_MS 30000u
/* How long a claim that is deleted, and so its namespace, waits for a node or a driver. */
#define HOLD_MS 120000u
/* With the back-off, this many calls to an agent take about ten minutes. */
#define UNANSWERED_CALLS 17u

bool plan_drop_worker(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_worker *w = &o->worker;

    if (w->state == DC_WORKER_NONE)
        return false;
    if (!w->deleting)
        return plan_do(a, DC_ACT_DELETE_WORKER);
    if (!plan_must_wait(o, w->overdue_ms, STUCK_MS, a))
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "WorkerStuck",
                    "waiting for pod %s, which is stuck terminating on node %s%s", w->name,
                    w->node,
                    w->down ? ": that node is down; if it is permanently gone, delete the Node "
                              "object, or taint it node.kubernetes.io/out-of-service"
                            : ", which is up; check the kubelet's log");
    return plan_do(a, DC_ACT_REST);
}

bool plan_drop_copy_source(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->copy_source.exists)
        return false;
    if (o->copy_source.foreign)
        return plan_do(a, DC_ACT_RETURN_VOLUME);
    if (plan_await_late_scratch_volume(o, a))
        return true;
    return plan_do(a, o->copy_source.deleting ? DC_ACT_REST : DC_ACT_DELETE_COPY_SOURCE);
}

/*
 * A snapshot that is deleted while the driver takes it goes when it is taken, not before; and
 * csi-snapshotter, up to 8.7, may then overlook it until its next resync, for 15 minutes.
 */
bool plan_drop_snapshot(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_shared_snapshot *h = &o->shared_snapshot;

    if (!h->exists || h->shared)
        return false;
    return plan_do(a, h->deleting || h->taking ? DC_ACT_REST : DC_ACT_DELETE_SNAPSHOT);
}

/* The claim's finalizer does not wait for one that lingers, which is taken down after that. */
static bool drop_last_snapshot(const struct dc_observed *o, struct dc_action *a)
{
    return !(o->shared_snapshot.lingers && o->claim.finalizer) && plan_drop_snapshot(o, a);
}

/* The volume still belongs to the hidden claim, so it dies with it. */
static bool names_hidden_claim(const struct dc_observed *o)
{
    return plan_same(o->volume.claim_uid, o->hidden.uid);
}

/*
 * A fill can only have begun on a volume, or waits for who sends before there is one. It ends by itself or by a
 * confirmed cancel.
 */
static bool may_be_writing(const struct dc_observed *o)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;
    enum dc_obs_fill_state state = o->fill.state;

    bool begun = plan_set(p->volume_name) || p->awaits;
    if (!begun || !plan_set(p->node) || plan_set(p->populated) ||
        p->route.writer != DC_WRITER_AGENT)
        return false;
    if (state == DC_FILL_FAILED)
        return o->fill.restarted; /* a request that was held up may take it up again */
    return state == DC_FILL_UNKNOWN || state == DC_FILL_RUNNING;
}

/*
 * An attached volume is never taken from a node that is up: its device could be given to another
 * volume while the agent writes to it.
 */
bool plan_can_abandon_agent(const struct dc_observed *o)
{
    return o->fill.lost >= UNANSWERED_CALLS && o->writer.unreachable &&
           o->writer.has_other_node && o->hidden.route.storage == DC_STORAGE_PRIVATE &&
           o->hidden.route.supply != DC_SUPPLY_STATIC && !o->attachment.exists;
}

bool plan_cancel_fill(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    if (o->agents.fill_node_gone || plan_can_abandon_agent(o))
        return false; /* Nobody can confirm it, so the volume is never used again. */
    if (!o->agents.on_fill_node) {
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "AgentLost",
                    "waiting for the decant-node agent on node %s to release PV %s: %s",
                    p->node, p->volume_name, plan_agent_advice(o->agents.fill_node_down));
        return plan_do(a, DC_ACT_REST);
    }
    if (o->fill.lost > 0 &&
        plan_must_wait(o, o->fill.at_ms, dc_plan_backoff_ms(o->fill.lost, o->jitter), a))
        return true;
    a->node = p->node;
    a->generation = p->generation;
    return plan_do(a, DC_ACT_CANCEL_FILL);
}

bool plan_stop_writer(const struct dc_observed *o, struct dc_action *a)
{
    if (plan_drop_worker(o, a))
        return true;
    if (may_be_writing(o) && plan_cancel_fill(o, a))
        return true;
    return plan_end_export(o, a) || plan_detach(o, a);
}

/* Sets the reclaim policy before the temporary PVC goes. Returns false if it is right. */
static bool settle_policy(const struct dc_observed *o, struct dc_action *a)
{
    const enum dc_disposal disposal = dc_choose_disposal(dc_attempt_of(o));

    if (!names_hidden_claim(o) || disposal == DC_DISPOSE_BY_POLICY)
        return false;
    return plan_do(a, disposal == DC_DISPOSE_DELETE ? DC_ACT_RECLAIM_DELETE
                                                    : DC_ACT_RECLAIM_RETAIN);
}

bool plan_discard(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    if (!p->ours) /* an attachment is of a hidden claim that was taken away by force */
        return plan_drop_worker(o, a) || plan_detach(o, a) || plan_drop_copy_source(o, a) ||
               drop_last_snapshot(o, a);
    if (plan_stop_writer(o, a))
        return true;
    if (names_hidden_claim(o) && o->volume.foreign)
        return plan_do(a, DC_ACT_RETURN_VOLUME);
    if (settle_policy(o, a))
        return true;
    if (!p->deleting) {
        a->discards = true;
        return plan_do(a, DC_ACT_DELETE_HIDDEN_CLAIM);
    }
    if (!p->finalizer)
        return plan_do(a, DC_ACT_REST); /* until it is gone */
    if (plan_await_late_volume(o, a))
        return true;
    a->unused = !dc_writer_is_pod(p->route.writer) && !p->used;
    return plan_do(a, DC_ACT_RELEASE_HIDDEN_CLAIM);
}

bool plan_start_over(const struct dc_observed *o, struct dc_action *a)
{
    bool more = plan_discard(o, a);

    a->discards = false;
    return more;
}

/* The claim goes at once, as Kubernetes has nothing to protect either: no volume, and no pod that has the claim. */
static bool release_claim(const struct dc_observed *o, struct dc_action *a)
{
    a->unused = !plan_set(o->claim.volume_name) && !o->claim.used;
    return plan_do(a, DC_ACT_DROP_FINALIZER);
}

/* a is the next step of taking down, for which the claim is held only so long. True always. */
static bool limit_hold(const struct dc_observed *o, struct dc_action *a)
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
                "the PVC has stopped waiting for its temporary objects in the volumes "
                "namespace, which are removed as soon as possible: %.400s",
                o->fill.waits_for == DC_WAIT_TARGET
                    ? "writes to the storage do not complete; check whether it is full"
                    : was.message);
    return release_claim(o, a);
}

bool plan_ending(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_claim *u = &o->claim;

    if (u->exists && !u->deleting)
        return false;
    plan_report(a, DC_PHASE_Failed, DC_EVENT_NONE, "ClaimDeleted",
                "the PVC is being deleted; stopping the transfer and discarding its data");
    bool held = u->exists && u->finalizer;
    bool awaits = o->hidden.ours && !plan_set(o->hidden.populated);
    /* Thousands may wait for uploads, and be deleted together: the hidden claim goes after the claim, as a volume does. */
    bool goes_first = held && awaits && plan_same(u->source_kind, "Upload");

    if (goes_first ? plan_stop_writer(o, a) : plan_discard(o, a))
        return limit_hold(o, a);
    return held ? release_claim(o, a) : plan_do(a, DC_ACT_FORGET);
}

/* --- Uninstalling --- */

/*
 * Decant is being uninstalled: claims that are not filled are let go of.
 *
 * Without a controller nobody could delete a claim that has our finalizer, nor the namespace of hidden
 * claims. A volume that is filled already goes to its claim in the usual way.
 */

/* The cluster has bound it, or is about to: what is left to do there takes a moment. */
static bool is_filled(const struct dc_observed *o)
{
    const struct dc_obs_claim *u = &o->claim;

    return plan_set(u->volume_name) || u->lost || plan_same(o->volume.claim_uid, u->uid) ||
           (o->hidden.ours && plan_set(o->hidden.populated) &&
            !plan_set(o->hidden.failed_reason)) ||
           o->volume.history == DC_HISTORY_GIVEN_TO_CLAIM;
}

bool plan_release(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->releasing || is_filled(o))
        return false;
    /* After a restore of etcd, the PV may arrive with a user's data. Wait in order to retain it. */
    if (o->volume.history == DC_HISTORY_MAYBE_USED && !o->volume.exists)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "Uninstalling",
                "Decant is being uninstalled; populating this PVC starts over when Decant is "
                "installed again");
    if (plan_discard(o, a))
        return true;
    return plan_do(a, o->claim.finalizer ? DC_ACT_DROP_FINALIZER : DC_ACT_FORGET);
}
