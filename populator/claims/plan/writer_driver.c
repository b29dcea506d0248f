// SPDX-License-Identifier: Apache-2.0
/* plan/writer_driver.c - the CSI driver writes the data while it provisions the volume. */
#include "plan/steps.h"

bool plan_write_by_driver(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Rebinding, DC_EVENT_NONE, "Cloned",
                "the driver has made volume %s from the source (csi: %s)",
                o->hidden.volume_name, o->hidden.why);
    return plan_record_done(o, a);
}
