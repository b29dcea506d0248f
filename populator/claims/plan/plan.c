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

void dc_plan_next(const struct dc_observed *o, struct dc_action *ret)
{
    static bool (*const steps[])(const struct dc_observed *o, struct dc_action *a) = {
        plan_returned, plan_tenant_claim, plan_ending, plan_release,
        plan_misnamed, plan_bound,        plan_cached, plan_outdated,
        plan_rebind,   plan_provision,    plan_fill,   plan_validate,
    };

    *ret = (struct dc_action){
        .kind = DC_ACT_REST, .node = "", .from = "", .why = "", .report.reason = ""};
    bool decided = false;

    for (size_t i = 0; !decided; i++) {
        assert(i < DC_LEN(steps)); /* plan_validate takes all that is left */
        decided = steps[i](o, ret);
    }
    plan_add_placement(o, ret);
}
