// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_fall_back.c - a fill that was to be direct, and becomes one of a worker pod.
 *
 * Agents call drivers that nobody listed where those are known to allow it. Where it does not work out, a pod
 * fills, for which kubelet brings the volume. The P of the one cannot become that of the other: it goes, as
 * after any failure, and the next one is made for a pod. So nothing of the agent's is left anywhere when the
 * pod comes.
 */
#include "plan/steps.h"

/* A driver's plugin that is updated is away for a moment. */
#define TRIES 3u

static bool can_fall_back(const struct dc_observed *o)
{
    return !o->hidden.worker && !o->class.listed && o->worker.possible;
}

static bool start_over_by_pod(const struct dc_observed *o, struct dc_action *a)
{
    a->by_pod = true;
    return plan_start_over(o, a);
}

/* A driver that has refused an agent for long enough is not called for other claims either. */
static bool is_refused(const struct dc_observed *o)
{
    return o->fill.state == DC_FILL_FAILED && plan_set(o->fill.refused_by) &&
           (!o->class.direct || o->idle + 1 >= TRIES);
}

/* kubelet may read what we may not. */
static bool is_secret_missing(const struct dc_observed *o)
{
    const struct dc_obs_secrets *s = &o->secrets;

    return s->state == DC_SECRETS_MISSING && s->of_volume &&
           (!o->class.direct || s->tries >= TRIES);
}

bool plan_fall_back(const struct dc_observed *o, struct dc_action *a)
{
    if (!can_fall_back(o))
        return false;
    if (is_refused(o))
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
            "the decant-node agent on node %s cannot use CSI driver %s, so a worker pod "
            "fills another volume: %.400s",
            o->hidden.node, o->fill.refused_by, o->fill.message);
    else if (is_secret_missing(o))
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
                    "the CSI driver of volume %s needs a Secret that Decant cannot read, so a "
                    "worker pod fills another volume: %.400s",
                    o->hidden.volume_name, o->secrets.problem);
    else
        return false;
    return start_over_by_pod(o, a);
}

bool plan_fall_back_unreached(const struct dc_observed *o, struct dc_action *a)
{
    if (!can_fall_back(o))
        return false;
    plan_report(
        a, DC_PHASE_Pending, DC_EVENT_WARNING, "DirectModeFailed",
        "no ready decant-node agent runs on a node that can reach volume %s, so a worker "
        "pod fills another volume",
        o->hidden.volume_name);
    return start_over_by_pod(o, a);
}
