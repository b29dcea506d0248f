// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_access_mode.c - keeps a PVC from being bound with a mode that its driver refuses.
 *
 * A ReadOnlyMany volume is provisioned as ReadWriteOnce so that it can be written, and the
 * provisioner never sees the final mode. If the traits do not tell, a trial attachment does.
 */
#include "plan/steps.h"

/*
 * external-attacher reads the PV from its cache. If the VolumeAttachment arrived there before
 * the new access mode, the test would pass with the old one.
 */
enum { ATTACHER_CACHE_MS = 2000 };

static void report_unsupported(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "AccessModeUnsupported",
                "StorageClass %s does not support ReadOnlyMany, so no pod could use this PVC",
                o->claim.class_name);
    plan_advise_owner(o, a, ". Recreate the PVC with ReadWriteOnce");
}

bool plan_refuse_access_mode(const struct dc_observed *o, struct dc_action *a)
{
    if (o->class.read_only != DC_READ_ONLY_REFUSED)
        return false;
    report_unsupported(o, a);
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_test_access_mode(const struct dc_observed *o, struct dc_action *a)
{
    if (o->class.read_only == DC_READ_ONLY_WORKS || !o->attachment.needed)
        return false;
    plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Rebinding",
                "testing whether PV %s can be attached as ReadOnlyMany",
                o->temporary_pvc.volume_name);
    if (!o->volume.read_only)
        return plan_detach(o, a) || plan_choose_action(a, DC_ACT_SET_ACCESS_MODE);
    if (plan_must_wait(o, o->read_only_ms, ATTACHER_CACHE_MS, a))
        return plan_choose_action(a, DC_ACT_REST);
    /* Not our text: external-attacher records the gRPC status of the driver. */
    if (strstr(o->attachment.error, "code = InvalidArgument")) {
        report_unsupported(o, a);
        return plan_choose_action(a, DC_ACT_RECORD_FAILED);
    }
    return plan_attach_anywhere(o, a) || plan_choose_action(a, DC_ACT_RECORD_ACCESS_MODE);
}

/* --- Attaching a volume only to test that it is usable --- */

static bool choose_node(const struct dc_observed *o, struct dc_action *a)
{
    if (plan_has_text(o->agents.suitable_node))
        return plan_record_fill(o->agents.suitable_node, o->temporary_pvc.generation + 1, a);
    if (plan_await_zone(o, a))
        return true;
    if (o->agents.stranded) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                    "no node is left that can reach PV %s; starting over with another volume",
                    o->temporary_pvc.volume_name);
        return plan_discard(o, a);
    }
    plan_report(a, DC_PHASE_Filling, DC_EVENT_WARNING, "NoNode",
                "waiting for a node that can attach PV %s, to verify that it is usable",
                o->temporary_pvc.volume_name);
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_attach_anywhere(const struct dc_observed *o, struct dc_action *a)
{
    if (!plan_has_text(o->temporary_pvc.node) || o->agents.fill_node_gone)
        return choose_node(o, a);
    return plan_attach(o, a);
}
