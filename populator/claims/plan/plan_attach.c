// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_attach.c - V on its node, for drivers that attach volumes (CSIDriver attachRequired).
 *
 * Our VolumeAttachment is made once node and generation are on P, and is gone, not merely going,
 * before V changes hands or P goes: a later one of kubelet's for the same node would be undone by
 * the deletion of ours. One that a former leader asked for, and that came only then, goes as soon as
 * nobody else has the volume.
 */
#include "plan/steps.h"

bool plan_attach(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_attachment *t = &o->attachment;
    const char *volume = o->hidden.volume_name, *node = o->hidden.node;

    if (t->exists && (t->deleting || !plan_same(t->node, node))) {
        plan_report(a, DC_PHASE_Filling, DC_EVENT_NONE, "WaitingForDetach",
                    "waiting until an older VolumeAttachment of volume %s is gone", volume);
        return plan_detach(o, a);
    }
    if (!t->needed || (t->exists && t->attached))
        return false;
    if (plan_set(t->error)) {
        plan_report(
            a, DC_PHASE_Filling, DC_EVENT_WARNING, "AttachFailed",
            "volume %s cannot be attached to node %s; the cluster tries again by itself: "
            "%.300s",
            volume, node, t->error);
        return plan_do(a, DC_ACT_REST);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_NORMAL, "Attaching",
                "waiting for volume %s to be attached to node %s", volume, node);
    if (t->exists)
        return plan_do(a, DC_ACT_REST);
    a->node = node;
    return plan_do(a, DC_ACT_ATTACH);
}

bool plan_detach(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_attachment *t = &o->attachment;

    if (!t->exists)
        return false;
    if (t->deleting) {
        if (plan_set(t->error))
            plan_report(a, a->report.phase, DC_EVENT_WARNING, "DetachFailed",
                        "waiting until the volume is detached from node %s; the cluster tries "
                        "again by itself: %.300s",
                        t->node, t->error);
        return plan_do(a, DC_ACT_REST);
    }
    if (o->volume.attached && plan_same(o->volume.claim_uid, o->claim.uid))
        return plan_do(a, DC_ACT_REST); /* U's pod has it: ours would take it away */
    return plan_do(a, DC_ACT_DETACH);
}
