// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_rebind.c - moves a populated PV to the user's PVC, and cleans up afterwards.
 *
 * The PV's claimRef takes precedence over the state of the temporary PVC. Once it references
 * the user's PVC, Kubernetes completes the binding. The temporary PVC is deleted only after
 * that.
 */
#include "plan/steps.h"

/* Removes the worker pod, the attachment and the temporary PVC after a successful binding. */
static bool clean_up_after_binding(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (plan_drop_worker(o, a) || plan_detach(o, a))
        return true;
    if (p->finalizer)
        return plan_choose_action(a, DC_ACT_RELEASE_TEMPORARY_PVC);
    if (!p->deleting)
        return plan_choose_action(a, DC_ACT_DELETE_TEMPORARY_PVC);
    return plan_choose_action(a, DC_ACT_REST);
}

static void report_populated(const struct dc_observed *o, struct dc_action *a)
{
    if (o->volume.not_preserved)
        plan_report(a, DC_PHASE_Succeeded, DC_EVENT_WARNING, "Populated",
                    "PV %s was populated from %s %s and is bound to the PVC, but %s",
                    o->claim.volume_name, o->claim.source_kind, o->claim.source_name,
                    o->volume.not_preserved);
    else
        plan_report(a, DC_PHASE_Succeeded, DC_EVENT_NORMAL, "Populated",
                    "PV %s was populated from %s %s and is bound to the PVC",
                    o->claim.volume_name, o->claim.source_kind, o->claim.source_name);
}

static void report_bound_elsewhere(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "ClaimBoundElsewhere",
                "the PVC was bound to PV %s, which was not populated from %s %s and may "
                "contain somebody else's data. Have an administrator set that PV's reclaim "
                "policy to Retain",
                o->claim.volume_name, o->claim.source_kind, o->claim.source_name);
    plan_advise_owner(o, a, ", then delete the PVC and create it again");
}

static void report_lost(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "ClaimLost",
                "the PVC has lost its PV %s and the data on it", o->claim.volume_name);
    plan_advise_owner(o, a, ": delete the PVC and create it again");
}

/*
 * Reports the final result and releases a PVC that is Lost, or is bound to a PV that no
 * temporary PVC holds.
 */
static bool finish_claim(const struct dc_observed *o, struct dc_action *a)
{
    bool ours = o->volume.populated && plan_text_equals(o->volume.claim_uid, o->claim.uid);

    if (o->claim.lost)
        report_lost(o, a);
    else if (ours)
        report_populated(o, a);
    else
        report_bound_elsewhere(o, a);
    return plan_discard(o, a) || plan_choose_action(a, DC_ACT_DROP_FINALIZER);
}

/*
 * Forgets a finished PVC, after deleting objects from a former leader's late requests. Warns if
 * the PVC was bound to a PV that we did not populate.
 */
static bool forget_claim(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_volume *v = &o->volume;

    if (!v->populated && plan_text_equals(v->claim_uid, o->claim.uid) && !o->claim.lost)
        report_bound_elsewhere(o, a);
    /* A recreated PVC can bind to its retained PV before it gets our finalizer. */
    if (v->populated && o->claim.is_reported_pending && o->claim.bind_completed)
        report_populated(o, a);
    if (plan_drop_worker(o, a) || plan_detach(o, a) || plan_drop_copy_source(o, a) ||
        plan_drop_snapshot(o, a))
        return true;
    return plan_choose_action(a, DC_ACT_FORGET);
}

bool plan_bound_claim(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_claim *u = &o->claim;
    const struct dc_obs_volume *v = &o->volume;
    bool temporary_pvc = o->temporary_pvc.ours;

    if (!plan_has_text(u->volume_name) && !u->lost)
        return false;
    if (!temporary_pvc && !u->finalizer)
        return forget_claim(o, a);
    if (!temporary_pvc || u->lost ||
        !plan_text_equals(o->temporary_pvc.volume_name, u->volume_name))
        return finish_claim(o, a);
    if (v->exists && !plan_text_equals(v->claim_uid, u->uid))
        return false; /* Users can set volumeName, so only the PV's claimRef counts. */
    if (!v->exists || !u->bind_completed) {
        plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Rebinding",
                    "waiting for the cluster to finish binding PV %s", u->volume_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    report_populated(o, a);
    return clean_up_after_binding(o, a);
}

/* Rebinds a populated PV once the worker pod and the attachments are out of the way. */
static bool rebind_volume(const struct dc_observed *o, struct dc_action *a)
{
    const char *volume = o->temporary_pvc.volume_name;

    if (o->worker.state != DC_WORKER_NONE) {
        plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "WaitingForWorker",
                    "populated; waiting for the worker pod of PV %s to terminate", volume);
        return plan_drop_pods(o, a);
    }
    if (o->reader.state != DC_OBS_READER_NONE) {
        plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "WaitingForWorker",
                    "populated; waiting for the reader pod in namespace %s to terminate",
                    o->origin.ns);
        return plan_drop_pods(o, a);
    }
    /*
     * A worker's attachment may stay for the next pod, unless that needs another access mode.
     */
    const bool others =
        o->volume.attached &&
        (o->claim.read_only || !dc_writer_is_pod(o->temporary_pvc.route.writer));

    if (!others && plan_test_access_mode(o, a))
        return true;
    if ((o->attachment.exists && !plan_keeps_attachment(o)) || others) {
        plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "WaitingForDetach",
                    "populated; waiting until the VolumeAttachment of PV %s is gone", volume);
        return plan_detach(o, a) || plan_choose_action(a, DC_ACT_REST);
    }
    /*
     * Check the grant last, so that no pod or attachment of ours remains while the PVC waits
     * for it.
     */
    if (plan_await_grant(o, DC_PHASE_Rebinding, a))
        return plan_drop_clone_objects(o, a);
    plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Rebinding",
                "populated and flushed; binding PV %s to the PVC", volume);
    return plan_choose_action(a, DC_ACT_REBIND);
}

bool plan_rebind(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;
    const struct dc_obs_volume *v = &o->volume;

    if (!p->ours || !v->exists)
        return false;
    if (plan_text_equals(v->claim_uid, o->claim.uid)) {
        plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Rebinding",
                    "PV %s is reserved for the PVC; waiting for the cluster to bind them",
                    p->volume_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (!plan_has_text(p->populated) || plan_has_text(p->failed_reason) || v->deleting ||
        v->foreign)
        return false;
    if (plan_text_equals(v->claim_uid, p->uid))
        return rebind_volume(o, a);
    return false; /* The PV belongs to another PVC, which plan_provision() reports. */
}
