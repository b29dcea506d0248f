// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_attachment.c - our VolumeAttachment, for drivers that attach volumes.
 *
 * It is created once node and generation are on the temporary PVC. Deleting it detaches the
 * disk whoever else has attached it to that node, so it is gone before the volume changes
 * hands.
 *
 * The exception is a pod that is about to start on the same node. Kubernetes then finds the
 * disk attached, and our object is removed without a detach.
 */
#include "plan/steps.h"

/* No watch event signals a free attach slot, so poll at this interval. */
#define QUEUE_POLL_MS 1000u
/* How long our attachment waits for Kubernetes to take it over. */
#define TAKEOVER_MS 60000u

/*
 * Fills take at most half of the slots and leave one free, but one fill can always proceed. For
 * a PVC that a pod waits for, the scheduler has set a slot aside.
 *
 * One namespace's slow fills can hold that half for days, so another quarter is for the first
 * fill of each namespace.
 */
bool dc_plan_grants_slot(const struct dc_obs_claim *claim, struct dc_slot_counts n)
{
    if (n.limit == 0 || n.ours == 0)
        return true;
    if (plan_has_text(claim->selected_node))
        return n.ours + n.others < n.limit;
    return n.ours < (n.of_tenant > 0 ? n.limit / 2 : n.limit - n.limit / 4) &&
           n.ours + n.others + 1 < n.limit;
}

bool plan_await_slot(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->attachment.is_queued)
        return false;
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "WaitingForSlot",
                "waiting for other PVCs to be populated before PV %s is attached, to leave "
                "attach slots free for pods",
                o->temporary_pvc.volume_name);
    a->wait_ms = QUEUE_POLL_MS;
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_attach(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_attachment *t = &o->attachment;
    const char *volume = o->temporary_pvc.volume_name, *node = o->temporary_pvc.node;

    if (t->exists && (t->deleting || !plan_text_equals(t->node, node))) {
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "WaitingForDetach",
                    "waiting until an older VolumeAttachment of PV %s is gone", volume);
        return plan_detach(o, a);
    }
    if (!t->needed || (t->exists && t->attached))
        return false;
    if (plan_await_slot(o, a))
        return true;
    if (plan_has_text(t->error)) {
        plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "AttachFailed",
                    "PV %s cannot be attached to node %s; the cluster retries automatically: "
                    "%.300s",
                    volume, node, t->error);
        return plan_choose_action(a, DC_ACT_REST);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Attaching",
                "waiting for PV %s to be attached to node %s", volume, node);
    if (t->exists)
        return plan_choose_action(a, DC_ACT_REST);
    a->node = node;
    return plan_choose_action(a, DC_ACT_ATTACH);
}

/* A ReadOnlyMany volume has to be attached again in that mode. */
bool plan_keeps_attachment(const struct dc_observed *o)
{
    return o->attachment.pod_is_due && !o->attachment.deleting && !o->claim.read_only &&
           (o->origin.granted || !o->origin.clone);
}

static bool hand_over(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_attachment *t = &o->attachment;

    if (t->successor == DC_SUCCESSOR_ATTACHED)
        return plan_choose_action(a, DC_ACT_HAND_OVER_ATTACHMENT);
    if (t->successor == DC_SUCCESSOR_PENDING)
        return plan_choose_action(a, DC_ACT_REST);
    /*
     * KubeVirt replaces its pod at this point, and our detach would race with the next attach.
     */
    return t->may_be_taken && plan_must_wait(o, t->offered_ms, TAKEOVER_MS, a);
}

bool plan_detach(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_attachment *t = &o->attachment;

    if (!t->exists)
        return false;
    if (plan_text_equals(o->volume.claim_uid, o->claim.uid) && hand_over(o, a))
        return true;
    if (t->deleting) {
        if (plan_has_text(t->error))
            plan_report(a, a->report.phase, DC_EVENT_WARNING, "DetachFailed",
                        "waiting until the volume is detached from node %s; the cluster "
                        "retries automatically: %.300s",
                        t->node, t->error);
        return plan_choose_action(a, DC_ACT_REST);
    }
    return plan_choose_action(a, DC_ACT_DETACH);
}

/* --- The source of a copy, which is attached under a read lock --- */

bool plan_unlock_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_read_lock *lock = &o->read_lock;

    if (!dc_read_lock_exists(lock))
        return false;
    if (lock->state != DC_READ_LOCK_RELEASING)
        return plan_choose_action(a, DC_ACT_UNLOCK_SOURCE);
    if (lock->error)
        plan_report(a, a->report.phase, DC_EVENT_WARNING, "DetachFailed",
                    "pods cannot use the source until it is detached; the cluster retries "
                    "automatically: %.300s",
                    lock->error);
    return plan_choose_action(a, DC_ACT_REST);
}

static bool await_source_detach(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "WaitingForDetach",
                "waiting until the source is detached");
    return plan_unlock_source(o, a);
}

bool plan_drop_unused_lock(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;
    const bool may_read = p->ours && p->route.writer == DC_WRITER_AGENT && p->generation > 0 &&
                          !plan_has_text(p->populated) && !plan_has_text(p->failed_reason);

    if (!dc_read_lock_exists(&o->read_lock) || may_read)
        return false;
    return await_source_detach(o, a);
}

bool plan_lock_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_read_lock *lock = &o->read_lock;
    const char *volume = o->temporary_pvc.copied;

    if (!lock->needed || lock->state == DC_READ_LOCK_ATTACHED)
        return false;
    if (lock->state == DC_READ_LOCK_MISPLACED || lock->state == DC_READ_LOCK_RELEASING)
        return await_source_detach(o, a);
    if (lock->state == DC_READ_LOCK_BUSY)
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Attaching",
                    "waiting for another clone or export to finish reading PV %s", volume);
    else if (lock->error)
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "AttachFailed",
            "the source PV %s cannot be attached; the cluster retries automatically: %.300s",
            volume, lock->error);
    else
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Attaching",
                    "attaching the source PV %s once no pod references it; new pods cannot use "
                    "it until it is copied",
                    volume);
    return plan_choose_action(a, lock->state == DC_READ_LOCK_NONE ? DC_ACT_LOCK_SOURCE
                                                                  : DC_ACT_REST);
}
