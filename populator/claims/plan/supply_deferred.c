// SPDX-License-Identifier: Apache-2.0
/*
 * plan/supply_deferred.c - has the volume provisioned when the first bytes of an upload arrive.
 */
#include "plan/steps.h"

/* Requests the volume, now that a client has started to upload. */
static bool request_volume(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->class.exists) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "StorageClassNotFound",
                    "an upload is waiting for its volume, but StorageClass %s does not exist",
                    o->claim.class_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning", "requesting a volume");
    a->provisioner = o->class.provisioner;
    return plan_choose_action(a, DC_ACT_ASK_VOLUME);
}

bool plan_acquire_deferred(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->temporary_pvc.deferred)
        return plan_acquire_provisioned(o, a);
    if (!o->temporary_pvc.upload_in_progress)
        return false; /* The writer waits for the upload without a volume. */
    return request_volume(o, a);
}
