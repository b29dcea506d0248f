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
#include "plan/plan_quota.h"
#include "plan/steps.h"

/* Dispatches to the route's writer. plan_take_spare() has already handled spares. */
static bool write_volume(const struct dc_observed *o, struct dc_action *a)
{
    static plan_step *const writers[] = {
        [DC_WRITER_AGENT] = plan_write_by_agent,
        [DC_WRITER_WORKER] = plan_write_by_worker,
        [DC_WRITER_TWO_WORKERS] = plan_write_by_worker,
        [DC_WRITER_WORKER_WITH_READER] = plan_write_by_worker,
        [DC_WRITER_DRIVER] = plan_write_by_driver,
    };

    if (!o->temporary_pvc.exists)
        return false;
    if (plan_require_read_fence(o, a) || plan_await_exact_source(o, a))
        return true;
    return writers[o->temporary_pvc.route.writer](o, a);
}

/* Without the route, it is unknown who may be writing the volume, and whose volume it is. */
static bool lacks_route(const struct dc_obs_temporary_pvc *temporary_pvc)
{
    return temporary_pvc->ours && (temporary_pvc->route.supply == DC_SUPPLY_UNKNOWN ||
                                   temporary_pvc->route.writer == DC_WRITER_UNKNOWN);
}

void dc_plan_next(const struct dc_observed *o, struct dc_action *ret)
{
    static plan_step *const steps[] = {
        plan_free_returned_volume,
        plan_deleted_claim,
        plan_uninstall,
        plan_drop_unused_lock,
        plan_warn_dropped_source,
        plan_bound_claim,
        plan_recover,
        plan_take_spare,
        plan_check_cache,
        plan_discard_outdated,
        plan_check_view,
        plan_rebind,
        plan_provision,
        write_volume,
        plan_validate,
    };

    *ret = (struct dc_action){
        .kind = DC_ACT_REST, .node = "", .source_node = "", .why = "", .report.reason = ""};
    if (lacks_route(&o->temporary_pvc) || o->worker.state == DC_WORKER_UNKNOWN)
        return;
    bool decided = false;

    for (size_t i = 0; !decided; i++) {
        assert(i < DC_LEN(steps)); /* plan_validate() always decides. */
        decided = steps[i](o, ret);
    }
    ret->permit = dc_judge_attempt(dc_attempt_of(o));
    plan_await_history(o, ret);
    plan_explain_unfit_agent(o, ret);
    plan_add_placement_hint(o, ret);
    plan_await_quota(o, ret);
    plan_share_worker(o, ret);
}

/* Tells the user that the API server is rejecting the action. */
static void report_rejection(const struct dc_observed *o, const char *error,
                             struct dc_action *a)
{
    const char *reason = a->kind == DC_ACT_CREATE_TEMPORARY_PVC ? "HiddenClaimRefused"
                         : a->kind == DC_ACT_CREATE_WORKER      ? "WorkerRefused"
                                                                : "ApiRefused";

    plan_report(a, a->report.phase == DC_PHASE_NONE ? DC_PHASE_Pending : a->report.phase,
                DC_EVENT_WARNING, reason, "%s", error);
    dc_plan_explain_quota(o, error, a);
    /* Not our text: a quota has no reason of its own. Other workers may soon free it. */
    if (a->kind == DC_ACT_DRY_RUN_WORKER && !strstr(error, "exceeded quota"))
        a->report.preparation = DC_DRY_RUN_REJECTED;
}

struct dc_decision dc_plan_claim(const struct dc_observed *o,
                                 const struct dc_plan_memory *memory)
{
    struct dc_decision decision;
    struct dc_action *a = &decision.action;

    dc_plan_next(o, a);
    dc_stall_check(memory->stall, o, memory->transferred_bytes, a);
    decision.progress = a->report;
    /* These two actions store their report, and later decisions depend on its reason. */
    if (memory->rejection && memory->rejected_action == a->kind &&
        a->kind != DC_ACT_GIVE_UP_CACHE && a->kind != DC_ACT_RECORD_FAILED)
        report_rejection(o, memory->rejection, a);
    dc_plan_cache_eviction(memory->cache_trouble, o, a);
    return decision;
}
