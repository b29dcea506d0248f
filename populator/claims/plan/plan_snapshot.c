// SPDX-License-Identifier: Apache-2.0
/* plan/plan_snapshot.c - creates a Clone's temporary snapshot, and waits for it. */
#include "plan/steps.h"

/* The polling interval while another PVC's snapshot is in progress. */
#define BUSY_MS 2000u

bool plan_share_snapshot(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_shared_snapshot *h = &o->shared_snapshot;

    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "Snapshotting",
                a->strategy == DC_STRATEGY_COPY
                    ? "copying %s %s through a snapshot (copy: %s): waiting for the snapshot"
                    : "cloning %s %s with the CSI driver (csi: %s): waiting for its snapshot",
                plan_origin_kind(o), o->origin.name, a->why);
    /* Wait for the other PVC's snapshot. This PVC shares either that one or the next. */
    if (h->busy && !h->complete) {
        a->wait_ms = BUSY_MS;
        return plan_do(a, DC_ACT_REST);
    }
    if (!h->exists || (!h->complete && !h->deleting))
        return plan_do(a, DC_ACT_SHARE_SNAPSHOT);
    if (h->ready && !h->deleting)
        return false;
    if (plan_snapshot_refused(o, a))
        return true;
    if (plan_set(h->error))
        plan_report(
            a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "SnapshotFailed",
            "no snapshot of %s %s%s%s could be taken; the driver retries automatically: "
            "%.300s",
            plan_origin_kind(o), o->origin.name, plan_set(o->origin.node) ? " on node " : "",
            plan_set(o->origin.node) ? o->origin.node : "", h->error);
    return plan_do(a, DC_ACT_REST);
}
