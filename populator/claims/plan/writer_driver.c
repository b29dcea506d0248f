// SPDX-License-Identifier: Apache-2.0
/*
 * plan/writer_driver.c - the CSI driver writes the data when it provisions the volume.
 *
 * Bound does not mean copied. Longhorn, for one, copies in the background and makes only the
 * attachment wait. Such a volume is attached once before anything that it came from is deleted.
 */
#include "plan/steps.h"

bool plan_write_by_driver(const struct dc_observed *o, struct dc_action *a)
{
    if ((o->attachment.awaits_copy && plan_attach_anywhere(o, a)) ||
        plan_discard_invalid_copy(o, a))
        return true;
    plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Cloned",
                "the driver has cloned PV %s from the source (csi: %s)",
                o->temporary_pvc.volume_name, o->temporary_pvc.why);
    return plan_record_done(o, a);
}
