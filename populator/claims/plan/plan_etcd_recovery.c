// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_etcd_recovery.c - handles a PV that may already belong to a user, although the API
 * shows it as Decant's.
 *
 * That happens when etcd is restored from a backup. Such a volume is never written or deleted
 * (invariant I20).
 */
#include "plan/steps.h"

/*
 * Agents normally answer within milliseconds, so report only a wait that is longer than this.
 */
#define QUIET_MS 2000u
#define POLL_MS  1000u

void plan_await_history(const struct dc_observed *o, struct dc_action *a)
{
    if (o->volume.history != DC_HISTORY_PENDING || a->kind == DC_ACT_REST ||
        a->kind == DC_ACT_CANCEL_FILL || a->kind == DC_ACT_DROP_FINALIZER)
        return;
    a->kind = DC_ACT_REST;
    a->report.event = DC_EVENT_NONE;
    plan_wake_within(a, POLL_MS);
    if (o->now_ms - o->volume.asked_ms >= QUIET_MS)
        plan_report(a, a->report.phase == DC_PHASE_NONE ? DC_PHASE_Pending : a->report.phase,
                    DC_EVENT_WARNING, "AgentUnreachable",
                    "waiting for the decant-node agent on node %s to confirm that the volume "
                    "has never been in use. If this lasts, run: kubectl decant doctor",
                    o->volume.silent_agent);
}

static bool keep_volume_and_restart(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "VolumeKept",
                "PV %s %s. It is kept, and the PVC gets another volume",
                o->temporary_pvc.volume_name,
                o->volume.lacks_witnesses
                    ? "may have been in use, which the unreachable agents cannot rule out"
                    : "may have been in use before etcd was restored");
    return plan_discard(o, a);
}

static bool record_recovery(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(
        a, DC_PHASE_Rebinding, DC_EVENT_NORMAL, "VolumeRecovered",
        "binding PV %s with its present content, which dates from before etcd was restored",
        o->temporary_pvc.volume_name);
    return plan_choose_action(a, DC_ACT_RECORD_DONE);
}

static bool ask_user(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_claim *u = &o->claim;
    const char *volume = o->temporary_pvc.volume_name;

    if (o->temporary_pvc.deleting || !plan_text_equals(u->retry, o->temporary_pvc.retry))
        return keep_volume_and_restart(o, a);
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "VolumeMayBeUsed",
                "the volume may contain data from before etcd was restored, so it is not "
                "written. To populate a "
                "new volume instead, annotate the PVC with populator.cdi.kubevirt.io/retry. To "
                "bind this one as it is, "
                "run: kubectl -n %s annotate pvc %s populator.cdi.kubevirt.io/accept-volume=%s",
                u->ns, u->name, volume);
    if (!o->volume.kept)
        return plan_choose_action(a, DC_ACT_RECLAIM_RETAIN);
    if (plan_stop_writer(o, a))
        return true;
    return plan_text_equals(u->accepted_volume, volume) ? record_recovery(o, a)
                                                        : plan_choose_action(a, DC_ACT_REST);
}

/*
 * Waits for the PV. If the temporary PVC were deleted first, the PV would arrive as Released,
 * and be deleted.
 */
static bool await_volume(const struct dc_observed *o, struct dc_action *a)
{
    if (o->temporary_pvc.deleting) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                    "starting over with another volume");
        return plan_start_over(o, a);
    }
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "VolumeMayBeUsed",
                "waiting for the provisioner, whose volume may contain data from before etcd "
                "was restored. To give up that data, have an administrator delete the "
                "temporary PVC prime-%s",
                o->claim.uid);
    return plan_choose_action(a, DC_ACT_REST);
}

/* Nobody is asked about a mere suspicion, and only writing the volume could do harm. */
static bool replace_unconfirmed_volume(const struct dc_observed *o, struct dc_action *a)
{
    if (o->temporary_pvc.phase != DC_TEMPORARY_PVC_BOUND ||
        plan_has_text(o->temporary_pvc.populated))
        return false;
    return keep_volume_and_restart(o, a);
}

bool plan_recover(const struct dc_observed *o, struct dc_action *a)
{
    const enum dc_history history = o->volume.history;

    if (history == DC_HISTORY_GIVEN_TO_OTHER)
        return keep_volume_and_restart(o, a);
    if ((history != DC_HISTORY_GIVEN_TO_CLAIM && history != DC_HISTORY_MAYBE_USED) ||
        o->temporary_pvc.route.supply == DC_SUPPLY_SPARE)
        return false;
    if (o->volume.lacks_witnesses)
        return replace_unconfirmed_volume(o, a);
    if (history == DC_HISTORY_MAYBE_USED && !o->volume.exists)
        return await_volume(o, a);
    if (o->temporary_pvc.phase != DC_TEMPORARY_PVC_BOUND) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning",
                    "waiting for the provisioned PV to be bound");
        return plan_choose_action(
            a, o->temporary_pvc.awaits_volume_name ? DC_ACT_BIND_TEMPORARY_PVC : DC_ACT_REST);
    }
    if (plan_has_text(o->temporary_pvc.populated))
        return plan_rebind(o, a);
    return history == DC_HISTORY_GIVEN_TO_CLAIM ? record_recovery(o, a) : ask_user(o, a);
}
