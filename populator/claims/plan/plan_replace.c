// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_replace.c - replaces the node or the volume of an attempt that cannot succeed.
 *
 * A volume gets another writer only after the previous one has confirmed that it has stopped (I2).
 * Deleting or tainting a Node confirms nothing: the machine may be cut off from the cluster and
 * still reach the storage. A lease would not help either, because a paused machine completes its
 * writes when it resumes. So the PVC gets a new volume, and writers need no contact with the
 * controller to go on.
 */
#include "plan/steps.h"

bool plan_leave_lost_writer(const struct dc_observed *o, struct dc_action *a)
{
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "NodeGone",
                "node %s is gone, and has not confirmed that it stopped writing to PV %s. "
                "Starting over with another volume",
                o->writer.node, o->hidden.volume_name);
    return plan_discard(o, a);
}
