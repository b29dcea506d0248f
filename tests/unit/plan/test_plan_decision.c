// SPDX-License-Identifier: Apache-2.0
/* The final decision: permits, unknown facts, quota, shared pods and rejected actions. */
#include "lib/test.h"
#include "plan/supply_proxy.h"
#include "plan_fixture.h"

static struct dc_decision last;

#define EXPECT(station, expected, ...)                                              \
    do {                                                                            \
        struct dc_plan_memory m = {.stall = &(struct dc_stall){0},                  \
                                   .cache_trouble = &(struct dc_cache_trouble){0}}; \
        struct dc_observed o;                                                       \
        at_##station(&o);                                                           \
        __VA_ARGS__;                                                                \
        last = dc_plan_claim(&o, &m);                                               \
        assert_int_equal(last.action.kind, DC_ACT_##expected);                      \
    } while (0)
#define REJECTED(action) m.rejected_action = DC_ACT_##action, m.rejection = "exceeded quota"

TEST(unknown_facts_permit_nothing)
{
    EXPECT(fill, START_FILL, o.volume.uid = "pv");
    assert_true(last.action.permit.may_write);
    assert_string_equal(last.action.permit.uid, "pv");
    EXPECT(fill, REST, o.temporary_pvc.route.supply = 0);
    EXPECT(worked, REST, o.worker.state = 0);
    EXPECT(fill, REST, o.temporary_pvc.route.writer = 0, o.claim.deleting = true);
    assert_false(last.action.permit.may_release);
    EXPECT(resolve, CREATE_TEMPORARY_PVC, o.temporary_pvc.route = (struct dc_route){0});
    EXPECT(bound, RECLAIM_RETAIN, o.volume.history = 0, o.claim.deleting = true);
    EXPECT(fill, START_FILL, o.fill.reason = dc_err_reason(DC_NOT_EMPTY));
    assert_true(last.action.permit.may_release);
    EXPECT(bound, RETURN_VOLUME, o.volume.foreign = true);
    assert_false(last.action.permit.may_write || last.action.permit.may_release);
}

TEST(a_shared_pod_waits_for_others_until_it_stalls)
{
    EXPECT(worker, CREATE_WORKER, o.worker.state = DC_WORKER_NONE, o.sharing.keep_ms = 1);
    EXPECT(worker, REST, o.worker.state = DC_WORKER_NONE, o.sharing.gather_ms = 1);
    assert_int_equal(last.action.wait_ms, 1);
    EXPECT(worked, DELETE_WORKER, o.sharing.gather_ms = 1);
    EXPECT(worked, REST, o.sharing.keep_ms = 1, o.sharing.busy_claims = 3);
    assert_int_equal(last.action.wait_ms, 1);
    assert_non_null(strstr(last.action.report.message, "3 other PVCs"));
    EXPECT(working, REST, o.sharing.keep_ms = 1, o.claim.deleting = true);
    assert_null(strstr(last.action.report.message, "other PVCs"));
    EXPECT(working, REST, o.sharing.is_stalled = true, o.sharing.split_ms = 1);
    assert_int_equal(last.action.wait_ms, 1);
    EXPECT(working, DELETE_WORKER, o.sharing.is_stalled = true);
    EXPECT(worker, DELETE_WORKER, o.sharing.is_stalled = true);
    EXPECT(working, RECORD_DONE, o.sharing.is_stalled = true, o.fill.state = DC_FILL_SUCCEEDED);
}

TEST(quota_timers_and_the_cache_are_part_of_the_plan)
{
    EXPECT(resolve, REST, o.quota_problem = "full");
    EXPECT(fill, START_FILL, o.quota_problem = "full");
    EXPECT(pending, REST, (void)0);
    assert_int_equal(last.action.wait_ms, DC_STALL_MINUTES * 60000);
    EXPECT(resolve, GIVE_UP_CACHE, o.shortage.lacks = DC_LACKS_QUOTA, o.cache.is_spare = true);
}

/* This reason is the only evidence that the PV has somebody's files, and must be retained. */
TEST(a_failure_is_recorded_with_its_own_reason_after_a_rejection)
{
    EXPECT(failed, RECORD_FAILED, o.fill.reason = dc_err_reason(DC_NOT_EMPTY),
           o.fill.retryable = false, REJECTED(RECORD_FAILED));
    assert_string_equal(last.action.report.reason, "VolumeNotEmpty");
}

TEST(a_rejected_action_is_reported_and_retried)
{
    const struct dc_report *report = &last.action.report;

    EXPECT(resolve, CREATE_TEMPORARY_PVC, REJECTED(CREATE_TEMPORARY_PVC));
    assert_string_equal(report->reason, "HiddenClaimRefused");
    assert_string_equal(report->message, "exceeded quota");
    assert_true(report->phase == DC_PHASE_Provisioning && report->event == DC_EVENT_WARNING);
    assert_string_equal(last.progress.reason, "Provisioning");
    EXPECT(worker, CREATE_WORKER, o.worker.state = DC_WORKER_NONE, REJECTED(CREATE_WORKER));
    assert_string_equal(report->reason, "WorkerRefused");
    EXPECT(resolve, ADD_FINALIZER, o.claim.finalizer = false, REJECTED(ADD_FINALIZER));
    assert_string_equal(report->reason, "ApiRefused");
    assert_int_equal(report->phase, DC_PHASE_Pending);
    EXPECT(pending, CREATE_PROXY, o.proxy.state = DC_PROXY_MISSING, REJECTED(CREATE_PROXY));
    assert_non_null(strstr(report->message, "second PVC"));
    EXPECT(resolve, CREATE_TEMPORARY_PVC, REJECTED(ADD_FINALIZER));
    assert_string_equal(report->reason, "Provisioning");
    EXPECT(resolve, CREATE_TEMPORARY_PVC, REJECTED(CREATE_TEMPORARY_PVC), m.rejection = NULL);
    assert_string_equal(report->reason, "Provisioning");
    EXPECT(resolve, GIVE_UP_CACHE, o.cache.wanted = o.cache.outdated = true,
           REJECTED(GIVE_UP_CACHE));
    assert_string_equal(report->reason, "SourceChanged");
}

TEST(a_busy_driver_is_distinguished_from_a_failing_one)
{
    const struct dc_report *report = &last.action.report;

    EXPECT(pending, REST, o.temporary_pvc.problem = "code = Aborted");
    assert_int_equal(report->preparation, DC_AWAITS_DRIVER);
    EXPECT(pending, REST, o.temporary_pvc.problem = "code = DeadlineExceeded");
    assert_int_equal(report->preparation, DC_AWAITS_DRIVER);
    EXPECT(pending, REST, o.temporary_pvc.problem = "code = Internal");
    assert_int_equal(report->preparation, DC_PREPARATION_NONE);
    EXPECT(resolve, ADD_FINALIZER, o.claim.finalizer = false, REJECTED(ADD_FINALIZER),
           m.rejection = "denied");
    assert_int_equal(report->preparation, DC_PREPARATION_NONE);
}

#define DIRECT(...) dc_choose_direct_mode((struct dc_direct_mode_facts){__VA_ARGS__})

TEST(direct_mode_needs_a_driver_and_a_node_that_allow_it)
{
    assert_true(DIRECT(.node_is_allowed = true, .is_available = true));
    assert_true(DIRECT(.node_is_allowed = true, .is_listed = true, .has_failed = true));
    assert_false(DIRECT(.node_is_allowed = true, .is_available = true, .has_failed = true));
    assert_false(DIRECT(.node_is_allowed = true, .is_listed = true, .node_pulls = true));
    assert_false(DIRECT(.node_is_allowed = true));
    assert_false(DIRECT(.is_listed = true));
}

#define MAY_RELEASE(kind, ...)                                                         \
    dc_judge_proxy_volume(                                                             \
        &(struct dc_proxy_facts){.volume = DC_PROXY_VOLUME_##kind, __VA_ARGS__}, "pv") \
        .may_release

TEST(a_proxy_releases_only_its_own_unused_volume)
{
    assert_true(MAY_RELEASE(NEW, .is_unbindable = true));
    assert_true(MAY_RELEASE(RELEASED, .is_unbindable = true));
    assert_false(MAY_RELEASE(FOREIGN, .is_unbindable = true));
    assert_false(MAY_RELEASE(UNKNOWN, .is_unbindable = true));
    assert_false(MAY_RELEASE(NEW, .is_unbindable = false));
    assert_false(MAY_RELEASE(NEW, .is_unbindable = true, .may_share_storage = true));
}
