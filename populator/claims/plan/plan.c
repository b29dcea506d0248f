// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan.c - the order in which the phases are asked.
 *
 * Deletion comes before every look at the source, the class or the node: a claim that is going
 * must go, whatever else is missing. A claim that is bound comes next, and a volume that already
 * belongs to the claim before anything that the hidden claim might say.
 */
#include "plan/plan.h"

#include <assert.h>

#include "base/num.h"
#include "plan/steps.h"

/* Spares do not get here: plan_take_spare() has decided. */
static bool write_volume(const struct dc_observed *o, struct dc_action *a)
{
    static plan_step *const writers[] = {
        [DC_WRITER_AGENT] = plan_write_by_agent,
        [DC_WRITER_WORKER] = plan_write_by_worker,
        [DC_WRITER_TWO_WORKERS] = plan_write_by_worker,
        [DC_WRITER_DRIVER] = plan_write_by_driver,
    };

    if (!o->hidden.exists)
        return false;
    return writers[o->hidden.route.writer](o, a);
}

void dc_plan_next(const struct dc_observed *o, struct dc_action *ret)
{
    static plan_step *const steps[] = {
        plan_returned,  plan_ending,     plan_release,  plan_misnamed, plan_bound,
        plan_recover,   plan_take_spare, plan_cached,   plan_outdated, plan_rebind,
        plan_provision, write_volume,    plan_validate,
    };

    *ret = (struct dc_action){
        .kind = DC_ACT_REST, .node = "", .from = "", .why = "", .report.reason = ""};
    bool decided = false;

    for (size_t i = 0; !decided; i++) {
        assert(i < DC_LEN(steps)); /* plan_validate takes all that is left */
        decided = steps[i](o, ret);
    }
    ret->permit = dc_judge_attempt(dc_attempt_of(o));
    plan_await_history(o, ret);
    plan_add_placement(o, ret);
}
