// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_outdated.c - P was made for another source than the one that S is, or names, now.
 *
 * What U gets is what S says when it gets it. So what was written for an earlier reading of S, or read
 * from a claim or snapshot that was deleted and made again under its name, is thrown away, however far
 * it has come. An S that is gone says nothing, and the fill goes on with what P has noted of it.
 */
#include "plan/steps.h"

static bool is_source_other(const struct dc_observed *o)
{
    const struct dc_obs_source *s = &o->source;

    return s->exists && (!plan_same(s->uid, o->hidden.source_uid) ||
                         s->generation != o->hidden.source_generation);
}

/*
 * A grant is for what there is under a name. Where the claim or snapshot is gone, only one from before it
 * went can have been for that.
 */
static bool is_origin_other(const struct dc_observed *o)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!s->clone)
        return false;
    return plan_set(s->uid) ? !plan_same(s->uid, o->hidden.origin) : !s->covered;
}

/*
 * Nobody reads on what may not be read any more; a copy that is done waits for another grant. Without
 * the kind it cannot be told.
 */
static bool is_withdrawn(const struct dc_observed *o)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    return p->way == DC_WAY_COPY && o->origin.grants_known && !o->origin.granted &&
           !plan_set(p->populated) && o->fill.state != DC_FILL_SUCCEEDED;
}

/* V is U's already, or somebody else's: nothing is to be thrown away. */
static bool is_given(const struct dc_observed *o)
{
    return o->volume.exists && !plan_same(o->volume.claim_uid, o->hidden.uid);
}

bool plan_outdated(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->hidden.ours || is_given(o))
        return false;
    if (is_source_other(o)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                    "starting over, as %s %s was changed or made again", o->claim.source_kind,
                    o->claim.source_name);
        return plan_start_over(o, a);
    }
    if (!is_origin_other(o) && !is_withdrawn(o))
        return false;
    /* Whether it is there is not told to who may not have it. */
    if (!plan_not_granted(o, DC_PHASE_Pending, a))
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceGone",
                    "%s %s in namespace %s was deleted before the claim had its data; starting "
                    "over when there is one again",
                    plan_origin_kind(o), o->origin.name, o->origin.ns);
    return plan_start_over(o, a);
}
