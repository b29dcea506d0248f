// SPDX-License-Identifier: Apache-2.0
/*
 * plan/supply_provisioned.c - waits for the provisioner, and starts over if no volume can come.
 */
#include "plan/steps.h"

/* Tries another node, because the provisioner has rejected the one that we chose. */
static bool try_next_node(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "NodeRejected",
                "%s could not provision a volume on node %s; trying another one",
                o->class.provisioner, o->temporary_pvc.node);
    bool more = plan_start_over(o, a);

    a->rejects_node = a->kind == DC_ACT_DELETE_TEMPORARY_PVC;
    return more;
}

/*
 * Handles a provisioner that rejects the temporary PVC's node, or a scheduler that selects
 * another one.
 */
static bool handle_node_change(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;
    const char *wanted = o->claim.selected_node;

    if (!plan_has_text(p->node) || !o->class.wait_for_consumer)
        return false; /* With Immediate binding, the provisioner may use any node. */
    if (!plan_has_text(p->selected_node) && plan_text_equals(wanted, p->node)) {
        plan_report(
            a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "NodeRejected",
            "no volume could be provisioned for node %s; asking the scheduler for another one",
            p->node);
        return plan_choose_action(a, DC_ACT_STRIP_NODE);
    }
    if (!plan_has_text(p->selected_node) && !plan_has_text(wanted) && o->claim.immediate)
        return try_next_node(o, a);
    if (!plan_has_text(p->selected_node) && !plan_has_text(wanted)) {
        plan_report(
            a, DC_PHASE_Provisioning, DC_EVENT_NONE, "WaitForScheduler",
            "no volume could be provisioned for node %s; waiting for the scheduler to choose "
            "another one",
            p->node);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (!plan_has_text(wanted) || plan_text_equals(wanted, p->node))
        return false;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "NodeChanged",
                "the scheduler chose node %s instead of %s; requesting a volume there", wanted,
                p->node);
    return plan_start_over(o, a);
}

/* Returns why the pending temporary PVC can no longer be cloned from its source, or NULL. */
static const char *explain_lost_source(const struct dc_observed *o)
{
    if (o->temporary_pvc.snapshot_gone)
        return "the source snapshot was deleted";
    if (o->origin.by_volume && o->origin.written)
        return "a pod started using the source before it was cloned";
    return NULL;
}

bool plan_acquire_provisioned(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (p->awaits_volume_name && o->volume.exists) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning",
                    "waiting for the provisioned PV to be bound");
        return plan_choose_action(a, DC_ACT_BIND_TEMPORARY_PVC);
    }
    const char *loss = explain_lost_source(o);
    if (loss) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "StartingOver",
                    "starting over, because %s", loss);
        return plan_start_over(o, a);
    }
    if (plan_replace_agents(o, a))
        return true;
    if (o->agents.fill_node_gone) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                    "node %s, on which the volume was requested, is gone; starting over",
                    p->node);
        return plan_start_over(o, a);
    }
    if (handle_node_change(o, a) || plan_restore_refused(o, a) || plan_await_proxy(o, a))
        return true;
    /* Not our text: the provisioner records the gRPC status of the driver. */
    if (o->class.lacks_many_writers && strstr(p->problem, "code = InvalidArgument")) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "ProvisioningFailed",
                    "StorageClass %s does not support ReadWriteMany (%.300s)",
                    o->claim.class_name, p->problem);
        plan_advise_owner(o, a, ". Recreate the PVC with ReadWriteOnce");
        return plan_choose_action(a, DC_ACT_REST);
    }
    const char *driver =
        plan_has_text(o->class.provisioner) ? o->class.provisioner : "the storage driver";
    /* Not our text: a call that outlasts its timeout, and its retries, end with these codes. */
    if (strstr(p->problem, "code = DeadlineExceeded") || strstr(p->problem, "code = Aborted"))
        a->report.preparation = DC_AWAITS_DRIVER;
    /* Not our text: a driver with slow restores returns ABORTED while it is still copying. */
    if (plan_has_text(p->problem) &&
        !(o->driver_wait.slow && strstr(p->problem, "code = Aborted")))
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "ProvisioningFailed",
                    "%s cannot provision a volume%s%s and retries automatically: %.400s",
                    driver, plan_has_text(p->selected_node) ? " for node " : "",
                    plan_has_text(p->selected_node) ? p->selected_node : "", p->problem);
    else
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_TRANSIENT, "Provisioning",
                    "waiting for %s to provision a volume (temporary PVC prime-%s)", driver,
                    o->claim.uid);
    return plan_choose_action(a, DC_ACT_REST);
}
