// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/group_plan.c - decides when a VolumeGroupSnapshot is created and deleted.
 *
 * The order is: add the finalizer, label the PVCs, freeze, create the VolumeGroupSnapshot, wait
 * until it is cut, thaw, remove the labels and the finalizer, and record the members' names
 * once it is ready. The finalizer ensures that a restarted controller removes the labels.
 *
 * If the group snapshot is rejected, fails or takes too long, that is recorded in the status,
 * and individual VolumeSnapshots replace it.
 */
#include "snapshots/plan.h"

#include <stdio.h>

#include "base/num.h"

/*
 * How long to tolerate a group snapshot's error, which may be transient, such as an update
 * conflict.
 */
#define ERROR_S 5

/*
 * Returns how much longer to wait for the group snapshot. It gets half the time limit, so that
 * the fallback to VolumeSnapshots can finish while the workload is frozen.
 */
static int64_t find_time_left(const struct dc_ws_observed *o)
{
    int64_t limit_s = o->freeze.has_hooks ? o->freeze.limit_s : o->deadline_s;
    int64_t left_s = (limit_s + 1) / 2 - o->group.age_s;

    return o->group.error[0] ? DC_MIN(left_s, ERROR_S - o->group.error_s) : left_s;
}

static void fall_back(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const char *error = o->group.exists ? o->group.error : o->refusal;

    p->action = DC_WS_NO_ACTION;
    p->group_reason = "GroupSnapshotFailed";
    if (error[0])
        (void)snprintf(p->group_text, sizeof p->group_text,
                       "the volume snapshots were taken one after the other, because there was "
                       "no VolumeGroupSnapshot: %s",
                       error);
    else
        (void)snprintf(p->group_text, sizeof p->group_text,
                       "the volume snapshots were taken one after the other, because no "
                       "VolumeGroupSnapshot was taken within %lld s; check the logs of "
                       "snapshot-controller and csi-snapshotter",
                       (long long)o->group.age_s);
}

/*
 * Adds the finalizer and labels the PVCs, before freezing or creating the VolumeGroupSnapshot.
 */
static void plan_label(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    if (o->freeze.has_finalizer && o->group.labelled)
        return;
    p->action = o->freeze.has_finalizer ? DC_WS_GROUP_LABEL : DC_WS_ADD_FINALIZER;
    p->mark = DC_WS_MARK_NOTHING;
}

static void plan_pending_group(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_group *g = &o->group;
    bool starts = p->action == DC_WS_CREATE || p->action == DC_WS_ADD_FINALIZER ||
                  p->mark == DC_WS_MARK_FROZEN;

    if (!g->exists) {
        if (p->action == DC_WS_CREATE)
            p->action = DC_WS_GROUP_CREATE;
        if (starts && o->refusal[0])
            fall_back(o, p);
        else if (starts)
            plan_label(o, p);
    } else if (p->action == DC_WS_NO_ACTION && p->mark == DC_WS_MARK_NOTHING && !g->deleting) {
        const int64_t left_s = find_time_left(o);

        if (left_s <= 0)
            fall_back(o, p);
        else
            p->wait_s = p->wait_s > 0 ? DC_MIN(p->wait_s, left_s) : left_s;
    }
}

/*
 * Waits for the group's VolumeSnapshots, up to the deadline. One never appears if its PVC had
 * lost the label.
 */
static void plan_member_lookup(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    p->action = DC_WS_GROUP_NAME;
    if (o->age_s < o->deadline_s)
        p->wait_s = o->deadline_s - o->age_s;
    if (!o->refusal[0] || o->age_s < o->deadline_s)
        return;
    p->action = DC_WS_GROUP_DELETE;
    p->phase = DC_WS_FAILED;
    p->reason = "VolumeSnapshotMissing";
    (void)snprintf(p->message, sizeof p->message, "%s; create the snapshot again", o->refusal);
}

void dc_ws_plan_group(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_group *g = &o->group;
    bool is_uncut = g->used && p->phase == DC_WS_IN_PROGRESS && !p->cut;

    if (!g->tried)
        return;
    if (is_uncut && p->action != DC_WS_THAW)
        plan_pending_group(o, p);
    else if (p->action == DC_WS_DELETE && g->used)
        p->action = DC_WS_GROUP_DELETE;
    if (p->mark != DC_WS_MARK_NOTHING || p->group_reason)
        return;
    if (!g->used && g->exists && !g->deleting &&
        (p->action == DC_WS_NO_ACTION || p->action == DC_WS_CREATE))
        p->action = DC_WS_GROUP_DELETE;
    if (p->action != DC_WS_NO_ACTION || is_uncut)
        return;
    if (o->freeze.has_finalizer && !o->freeze.frozen && !g->cleaned)
        p->action = DC_WS_GROUP_CLEAN;
    else if (g->used && g->ready && !g->named && p->phase == DC_WS_IN_PROGRESS)
        plan_member_lookup(o, p);
}
