// SPDX-License-Identifier: Apache-2.0
/* plan/plan_import.c - an Import whose status does not say yet what its source is; no claim need name it. */
#include "plan/steps.h"

/* Not even its secrets are read before the next try is due. */
static bool must_wait_for_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_probe *p = &o->probe;

    return p->state == DC_PROBE_FAILED &&
           plan_must_wait(o, p->at_ms, dc_plan_backoff_ms(p->tries, o->jitter), a);
}

void dc_plan_import(const struct dc_observed *o, struct dc_action *ret)
{
    *ret = (struct dc_action){.kind = DC_ACT_REST, .node = "", .from = ""};
    if (plan_set(o->source.refusal)) {
        plan_report(ret, DC_PHASE_Failed, DC_EVENT_WARNING, "InvalidSource", "%s",
                    o->source.refusal);
        plan_add_error(ret, "", (struct dc_cause){.remedy = DC_REMEDY_SPEC});
        return;
    }
    if (!plan_set(o->agents.any_node)) {
        plan_report(ret, DC_PHASE_Pending, DC_EVENT_WARNING, "NoAgent",
                    "no decant-node agent is ready that could read the source: format and size "
                    "show as soon as one is, or when a worker pod has filled a claim from it");
        return;
    }
    if (must_wait_for_source(o, ret) || plan_secrets(o, DC_PHASE_Resolving, ret))
        return;
    ret->node = o->agents.any_node;
    (void)plan_do(ret, DC_ACT_PROBE);
}
