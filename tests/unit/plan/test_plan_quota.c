// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_quota.c - which actions wait for quota, and what the user is told. */
#include "lib/test.h"
#include "plan/plan_quota.h"
#include "plan_fixture.h"

TEST(only_actions_that_need_new_storage_wait_for_a_quota)
{
    struct dc_observed o;
    struct dc_action a;

    at_resolve(&o);
    dc_plan_next(&o, &a);
    assert_true(dc_plan_needs_quota(&o, &a));
    o.quota_problem = "no room";
    dc_plan_next(&o, &a);
    assert_int_equal(a.kind, DC_ACT_REST);
    assert_int_equal(a.wait_ms, DC_QUOTA_RECHECK_MS);
    assert_string_equal(a.report.reason, "WaitingForQuota");
    assert_string_equal(a.report.message, "no room");
    for (a.kind = 0; a.kind < DC_ACT_COUNT; a.kind++) {
        o.temporary_pvc.exists = false;
        assert_int_equal(
            dc_plan_needs_quota(&o, &a),
            a.kind == DC_ACT_CREATE_TEMPORARY_PVC || a.kind == DC_ACT_ASK_CACHE ||
                a.kind == DC_ACT_SHARE_SNAPSHOT || a.kind == DC_ACT_CREATE_COPY_SOURCE ||
                a.kind == DC_ACT_CREATE_DUPLICATE_PV || a.kind == DC_ACT_CLONE_DEVICE);
        o.temporary_pvc.exists = true;
        assert_false(dc_plan_needs_quota(&o, &a));
    }
}

TEST(a_proxy_pvc_rejected_by_a_quota_is_explained)
{
    const struct dc_observed o = {.proxy.ns = "team"};
    struct dc_action a = {.kind = DC_ACT_CREATE_WORKER, .report.reason = "ApiRefused"};

    dc_plan_explain_quota(&o, "forbidden: exceeded quota: pods", &a);
    a.kind = DC_ACT_CREATE_PROXY;
    dc_plan_explain_quota(&o, "denied by a policy", &a);
    assert_string_equal(a.report.message, "");
    dc_plan_explain_quota(&o, "forbidden: exceeded quota: storage", &a);
    assert_string_equal(a.report.reason, "ApiRefused");
    assert_non_null(strstr(a.report.message, "second PVC in namespace team"));
    assert_non_null(strstr(a.report.message, "exceeded quota: storage"));
}
