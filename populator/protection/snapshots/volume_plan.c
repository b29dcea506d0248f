// SPDX-License-Identifier: Apache-2.0
/* snapshots/volume_plan.c - decides from its VolumeSnapshots whether a snapshot succeeded. */
#include "snapshots/plan.h"

#include <stdio.h>

#include "runtime/planned_condition.h"

/* A summary of all VolumeSnapshots. */
struct volume_summary {
    size_t cut, ready, missing, present;
    const char *lost; /* A VolumeSnapshot that was taken and then deleted, or "". */
    bool is_copy_lost;
    const char *error; /* The error of an unready VolumeSnapshot or of the last request. */
};

static struct volume_summary summarize_snapshots(const struct dc_ws_observed *o)
{
    struct volume_summary s = {.lost = "", .error = o->refusal};

    for (size_t i = 0; i < o->n_volumes; i++) {
        const struct dc_ws_volume *v = &o->volumes[i];
        bool there = v->exists && !v->deleting;

        s.cut += there && v->cut;
        s.ready += there && v->ready;
        s.missing += !v->exists;
        s.present += there;
        if (v->was_cut && !there) {
            s.lost = v->name;
            s.is_copy_lost = v->is_copy;
        }
        if (!v->deleting && !v->ready && v->error[0])
            s.error = v->error;
    }
    return s;
}

static const char *get_kind_name(const struct dc_ws_observed *o, const struct volume_summary *s)
{
    if (s->is_copy_lost)
        return "PVC";
    return o->group.used ? "VolumeGroupSnapshot" : "VolumeSnapshot";
}

static void plan_failed(const struct dc_ws_observed *o, const struct volume_summary *s,
                        struct dc_ws_plan *p)
{
    p->phase = DC_WS_FAILED;
    if (s->present > 0)
        p->action = DC_WS_DELETE;
    if (o->phase == DC_WS_FAILED)
        dc_set_reason(p, o->reason, "%s", o->message);
}

static void plan_new(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    p->action = DC_WS_BEGIN;
    if (!o->refusal[0] || o->age_s < o->deadline_s)
        return;
    p->action = DC_WS_REFUSE;
    dc_set_reason(p, "DeadlineExceeded",
                  "the snapshot could not begin within %lld s; latest error: %s",
                  (long long)o->deadline_s, o->refusal);
}

static void plan_progress(const struct dc_ws_observed *o, const struct volume_summary *s,
                          struct dc_ws_plan *p)
{
    p->cut = s->cut == o->n_volumes;
    if (s->lost[0]) {
        dc_set_reason(p, "VolumeSnapshotMissing",
                      "%s %s was deleted; create the snapshot again", get_kind_name(o, s),
                      s->lost);
        plan_failed(o, s, p);
    } else if (s->ready == o->n_volumes) {
        p->phase = DC_WS_SUCCEEDED;
        p->ready = true;
        dc_set_reason(p, "Ready", "the snapshot is complete");
    } else if (p->cut && o->age_s >= o->ready_deadline_s) {
        dc_set_reason(
            p, "DeadlineExceeded", "%zu of %zu volume snapshots became ready within %lld s%s%s",
            s->ready, o->n_volumes, (long long)o->ready_deadline_s,
            s->error[0] ? "; latest error: " : "; check the logs of csi-snapshotter", s->error);
        plan_failed(o, s, p);
    } else if (p->cut) {
        p->wait_s = o->ready_deadline_s - o->age_s;
        dc_set_reason(p, "NotReadyYet",
                      "%zu of %zu volume snapshots are ready; all have been taken%s%s",
                      s->ready, o->n_volumes, s->error[0] ? "; latest error: " : "", s->error);
    } else if (o->age_s >= o->deadline_s) {
        dc_set_reason(
            p, "DeadlineExceeded", "%zu of %zu volume snapshots were taken within %lld s%s%s",
            s->cut, o->n_volumes, (long long)o->deadline_s,
            s->error[0] ? "; latest error: " : "; check the logs of csi-snapshotter", s->error);
        plan_failed(o, s, p);
    } else {
        p->action = s->missing > 0 ? DC_WS_CREATE : DC_WS_NO_ACTION;
        p->wait_s = o->deadline_s - o->age_s;
        dc_set_reason(p, "InProgress", "%zu of %zu volume snapshots are taken%s%s", s->cut,
                      o->n_volumes, s->error[0] ? "; latest error: " : "", s->error);
    }
}

/* Readiness can still change: a VolumeSnapshot may be deleted, or restored by a backup tool. */
static void plan_succeeded(const struct dc_ws_observed *o, const struct volume_summary *s,
                           struct dc_ws_plan *p)
{
    p->cut = true;
    p->ready = s->ready == o->n_volumes;
    if (p->ready)
        dc_set_reason(p, "Ready", "the snapshot is complete");
    else
        dc_set_reason(p, "VolumeSnapshotMissing",
                      "a %s %s: %s. Without it, the snapshot cannot be restored completely",
                      get_kind_name(o, s), s->lost[0] ? "was deleted" : "cannot be read",
                      s->lost[0] ? s->lost : s->error);
}

void dc_ws_plan_volumes(const struct dc_ws_observed *o, struct dc_ws_plan *ret)
{
    const struct volume_summary s = summarize_snapshots(o);

    *ret = (struct dc_ws_plan){.phase = o->phase, .reason = ""};
    switch (o->phase) {
    case DC_WS_NEW:
        plan_new(o, ret);
        break;
    case DC_WS_IN_PROGRESS:
        plan_progress(o, &s, ret);
        break;
    case DC_WS_SUCCEEDED:
        plan_succeeded(o, &s, ret);
        break;
    case DC_WS_FAILED:
        plan_failed(o, &s, ret);
        break;
    }
}
