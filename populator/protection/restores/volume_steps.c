// SPDX-License-Identifier: Apache-2.0
/* restores/volume_steps.c - decides the next step in replacing one PVC, or in rolling back. */
#include "restores/plan.h"

#include "base/num.h"

bool dc_wr_is_volume_lost(const struct dc_wr_volume *v)
{
    return v->is_pv_recorded && !v->volume.exists && v->turn != DC_GROUP_DONE;
}

const struct dc_wr_volume *dc_wr_find_lost_volume(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (dc_wr_is_volume_lost(&o->volumes[i]))
            return &o->volumes[i];
    return NULL;
}

bool dc_wr_is_rolling_back(const struct dc_wr_observed *o)
{
    return o->phase == DC_WR_FAILED || (o->deleting && !o->replacing);
}

/*
 * Returns the cleanup step for the new PV of a failed or cancelled restore, which may still be
 * set to Retain. A disposable PV is deleted; any other is kept or gets its reclaim policy back.
 */
static enum dc_wr_step choose_rollback_step(const struct dc_wr_volume *v)
{
    if (!v->volume.exists || v->is_reused)
        return DC_WR_DONE;
    /* After a restore of etcd, even a PV that the status lacks may have reached the user. */
    if (!v->is_pv_recorded && (!v->volume.may_be_used || v->volume.handed_over))
        return DC_WR_DONE;
    if (v->volume.disposable)
        return v->volume.dropped ? DC_WR_DONE : DC_WR_DELETE_NEW_PV;
    if (!v->volume.handed_over)
        return v->volume.set_aside ? DC_WR_DONE : DC_WR_KEEP_NEW_PV;
    return v->volume.settled ? DC_WR_DONE : DC_WR_RESET_POLICY;
}

static enum dc_wr_step replace_claim(const struct dc_wr_volume *v)
{
    enum dc_wr_step remove = v->claim.deleting ? DC_WR_WAIT_FOR_OLD : DC_WR_DELETE_OLD;

    if (v->claim.is == DC_WR_FOREIGN_CLAIM)
        return DC_WR_WAIT_FOR_FOREIGN;
    if (v->claim.endangers_data)
        return DC_WR_KEEP_FOR_UNDO;
    if (v->claim.endangers_snapshots)
        return DC_WR_KEEP_FOR_SNAPSHOTS;
    if (v->claim.refilled)
        return DC_WR_ANNOTATE_DATA_VOLUME;
    /* An unbound old PVC would bind to the reserved PV, so delete it first. */
    if (v->claim.is == DC_WR_OLD && !v->claim.bound)
        return remove;
    if (v->copy.exists)
        return v->copy.deleting ? DC_WR_WAIT_FOR_VOLUME : DC_WR_DELETE_COPY;
    if (!v->volume.reserved)
        return DC_WR_RESERVE;
    return v->claim.is == DC_WR_OLD ? remove : DC_WR_CREATE;
}

static enum dc_wr_step finish_claim(const struct dc_wr_volume *v)
{
    if (!v->volume.reserved && !v->claim.deleting)
        return DC_WR_RESERVE;
    if (!v->claim.bound || v->claim.deleting)
        return DC_WR_WAIT_FOR_CLAIM;
    return v->volume.settled ? DC_WR_DONE : DC_WR_RESET_POLICY;
}

/* The copies of later groups are created only while no pod is kept away. */
static enum dc_wr_step prepare_later_group(const struct dc_wr_observed *o,
                                           const struct dc_wr_volume *v)
{
    return o->fenced || o->replacing || (v->copy.exists && !v->copy.lacks_source) ? DC_WR_DONE
                                                                                  : DC_WR_COPY;
}

enum dc_wr_step dc_wr_next_step(const struct dc_wr_observed *o, size_t i)
{
    const struct dc_wr_volume *v = &o->volumes[i];
    bool intact = v->claim.is == DC_WR_OLD && !v->claim.deleting;

    if (v->claim.is == DC_WR_CLAIM_UNKNOWN)
        return DC_WR_STEP_UNKNOWN;
    if (v->turn == DC_GROUP_DONE)
        return DC_WR_DONE;
    if (dc_wr_is_rolling_back(o))
        return choose_rollback_step(v);
    if (v->turn == DC_GROUP_LATER)
        return prepare_later_group(o, v);
    /* If a new PV is lost, the restore cannot complete, so keep the remaining old PVCs. */
    if (o->replacing && (dc_wr_is_volume_lost(v) || (intact && dc_wr_find_lost_volume(o))))
        return v->claim.deleting && v->claim.endangers_data ? DC_WR_KEEP_FOR_UNDO : DC_WR_DONE;
    if (v->claim.is == DC_WR_NEW_CLAIM && o->replacing)
        return finish_claim(v);
    if (v->copy.paused && o->fenced)
        return DC_WR_RESUME_COPY;
    if (!v->is_pv_recorded && v->copy.bound)
        return DC_WR_RECORD_PV;
    if (!v->is_pv_recorded)
        return v->copy.exists && !v->copy.lacks_source ? DC_WR_WAIT_FOR_COPY : DC_WR_COPY;
    if (!v->volume.kept && v->claim.is != DC_WR_NEW_CLAIM)
        return DC_WR_RETAIN_NEW_PV;
    return o->replacing ? replace_claim(v) : DC_WR_COMPLETE;
}

bool dc_wr_is_waiting_step(enum dc_wr_step step)
{
    return step == DC_WR_WAIT_FOR_COPY || step == DC_WR_WAIT_FOR_OLD ||
           step == DC_WR_WAIT_FOR_VOLUME || step == DC_WR_WAIT_FOR_CLAIM ||
           step == DC_WR_WAIT_FOR_FOREIGN || step == DC_WR_RECORD_PV;
}

enum dc_wr_step dc_wr_find_step(const struct dc_wr_observed *o)
{
    enum dc_wr_step first = DC_WR_DONE, active = DC_WR_DONE;

    for (size_t i = 0; i < o->n_volumes; i++) {
        enum dc_wr_step step = dc_wr_next_step(o, i);

        first = DC_MIN(first, step);
        if (!dc_wr_is_waiting_step(step) && step != DC_WR_COMPLETE)
            active = DC_MIN(active, step);
    }
    return active != DC_WR_DONE ? active : first;
}
