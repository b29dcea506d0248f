// SPDX-License-Identifier: Apache-2.0
/*
 * plan/supply_provisioned.c - waits for the provisioner, and starts over if no volume can come.
 */
#include "plan/steps.h"

/* Tries another node, because the provisioner has rejected the one that we chose. */
static bool next_node(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "NodeRejected",
                "%s could not provision a volume on node %s; trying another one",
                o->class.provisioner, o->hidden.node);
    bool more = plan_start_over(o, a);

    a->rejects = a->kind == DC_ACT_DELETE_HIDDEN_CLAIM;
    return more;
}

/*
 * Handles a provisioner that rejects the temporary PVC's node, or a scheduler that selects
 * another one.
 */
static bool other_node(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;
    const char *wanted = o->claim.selected_node;

    if (!plan_set(p->node) || !o->class.wait_for_consumer)
        return false; /* With Immediate binding, the provisioner may use any node. */
    if (!plan_set(p->selected_node) && plan_same(wanted, p->node)) {
        plan_report(
            a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "NodeRejected",
            "no volume could be provisioned for node %s; asking the scheduler for another one",
            p->node);
        return plan_do(a, DC_ACT_STRIP_NODE);
    }
    if (!plan_set(p->selected_node) && !plan_set(wanted) && o->claim.immediate)
        return next_node(o, a);
    if (!plan_set(p->selected_node) && !plan_set(wanted)) {
        plan_report(
            a, DC_PHASE_Provisioning, DC_EVENT_NONE, "WaitForScheduler",
            "no volume could be provisioned for node %s; waiting for the scheduler to choose "
            "another one",
            p->node);
        return plan_do(a, DC_ACT_REST);
    }
    if (!plan_set(wanted) || plan_same(wanted, p->node))
        return false;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "NodeChanged",
                "the scheduler chose node %s instead of %s; requesting a volume there", wanted,
                p->node);
    return plan_start_over(o, a);
}

/* Returns why the pending temporary PVC can no longer be cloned from its source, or NULL. */
static const char *find_loss(const struct dc_observed *o)
{
    if (o->hidden.snapshot_gone)
        return "the source snapshot was deleted";
    if (o->origin.by_volume && o->origin.written)
        return "the source came into use before it was cloned";
    return NULL;
}

bool plan_acquire_provisioned(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    if (p->awaits && o->volume.exists) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning",
                    "waiting for the provisioned PV to be bound");
        return plan_do(a, DC_ACT_BIND_HIDDEN);
    }
    const char *loss = find_loss(o);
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
    if (other_node(o, a) || plan_restore_refused(o, a) || plan_await_proxy(o, a))
        return true;
    /* Not our text: the provisioner records the gRPC status of the driver. */
    if (o->class.lacks_many_writers && strstr(p->problem, "code = InvalidArgument")) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "ProvisioningFailed",
                    "StorageClass %s does not support ReadWriteMany (%.300s). Recreate the PVC "
                    "with ReadWriteOnce",
                    o->claim.class_name, p->problem);
        return plan_do(a, DC_ACT_REST);
    }
    const char *driver =
        plan_set(o->class.provisioner) ? o->class.provisioner : "the storage driver";
    /* Not our text: a driver with slow restores returns ABORTED while it is still copying. */
    if (plan_set(p->problem) && !(o->driver_wait.slow && strstr(p->problem, "code = Aborted")))
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "ProvisioningFailed",
                    "%s cannot provision a volume%s%s and retries automatically: %.400s",
                    driver, plan_set(p->selected_node) ? " for node " : "",
                    plan_set(p->selected_node) ? p->selected_node : "", p->problem);
    else
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_PASSING, "Provisioning",
                    "waiting for %s to provision a volume (temporary PVC prime-%s)", driver,
                    o->claim.uid);
    return plan_do(a, DC_ACT_REST);
}
