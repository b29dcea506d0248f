// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan.c - runs the steps of the plan in order of priority.
 *
 * Deletion comes first, because a terminating PVC must be released even if its source,
 * StorageClass or node is missing. A bound PVC comes next. A PV that already belongs to the PVC
 * takes precedence over the state of the temporary PVC.
 */
#include "plan/plan.h"

#include <assert.h>

#include "base/num.h"
#include "plan/steps.h"

/* Dispatches to the route's writer. plan_take_spare() has already handled spares. */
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
        assert(i < DC_LEN(steps)); /* plan_validate() always decides. */
        decided = steps[i](o, ret);
    }
    ret->permit = dc_judge_attempt(dc_attempt_of(o));
    plan_await_history(o, ret);
    plan_add_placement(o, ret);
}
