// SPDX-License-Identifier: Apache-2.0
/* snapshots/group_plan.c - see group_plan.h. */
#include "snapshots/group_plan.h"

#include <stdio.h>

#include "base/num.h"

/* An error may go away by itself, as when two write the same object. */
#define ERROR_S 5

bool dc_ws_group_is_labelled(const struct dc_ws_group *g)
{
    return g->tried && !g->cleaned;
}

/* Half of the time is left for VolumeSnapshots, while the workload is still frozen. */
static int64_t find_time_left(const struct dc_ws_observed *o)
{
    int64_t limit_s = o->freeze.hooked ? o->freeze.limit_s : o->deadline_s;
    int64_t left_s = (limit_s + 1) / 2 - o->group.age_s;

    return o->group.error[0] ? DC_MIN(left_s, ERROR_S - o->group.error_s) : left_s;
}

static void fall_back(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const char *error = o->group.exists ? o->group.error : o->refusal;

    p->action = DC_WS_REST;
    p->group_reason = "GroupSnapshotFailed";
    if (error[0])
        (void)snprintf(p->group_text, sizeof p->group_text,
                       "the volumes were taken one after the other, because there was no "
                       "VolumeGroupSnapshot: %s",
                       error);
    else
        (void)snprintf(p->group_text, sizeof p->group_text,
                       "the volumes were taken one after the other, because no "
                       "VolumeGroupSnapshot was taken within %lld s; look at the logs of "
                       "snapshot-controller and csi-snapshotter",
                       (long long)o->group.age_s);
}

/* What comes before the object is created, and before anything is frozen for it. */
static void plan_label(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    if (o->freeze.held && o->group.labelled)
        return;
    p->action = o->freeze.held ? DC_WS_GROUP_LABEL : DC_WS_HOLD;
    p->mark = DC_WS_MARK_NOTHING;
}

static void plan_uncut(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_group *g = &o->group;
    bool starts =
        p->action == DC_WS_CREATE || p->action == DC_WS_HOLD || p->mark == DC_WS_MARK_FROZEN;

    if (!g->exists) {
        if (p->action == DC_WS_CREATE)
            p->action = DC_WS_GROUP_CREATE;
        if (starts && o->refusal[0])
            fall_back(o, p);
        else if (starts)
            plan_label(o, p);
    } else if (p->action == DC_WS_REST && p->mark == DC_WS_MARK_NOTHING && !g->deleting) {
        const int64_t left_s = find_time_left(o);

        if (left_s <= 0)
            fall_back(o, p);
        else
            p->wait_s = p->wait_s > 0 ? DC_MIN(p->wait_s, left_s) : left_s;
    }
}

/* One whose claim had lost the label is missing for good. */
static void plan_names(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    p->action = DC_WS_GROUP_NAME;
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
        plan_uncut(o, p);
    else if (p->action == DC_WS_DELETE && g->used)
        p->action = DC_WS_GROUP_DELETE;
    if (p->mark != DC_WS_MARK_NOTHING || p->group_reason)
        return;
    if (!g->used && g->exists && !g->deleting &&
        (p->action == DC_WS_REST || p->action == DC_WS_CREATE))
        p->action = DC_WS_GROUP_DELETE;
    if (p->action != DC_WS_REST || is_uncut)
        return;
    if (o->freeze.held && !o->freeze.frozen && !g->cleaned)
        p->action = DC_WS_GROUP_CLEAN;
    else if (g->used && g->ready && !g->named && p->phase == DC_WS_IN_PROGRESS)
        plan_names(o, p);
}
