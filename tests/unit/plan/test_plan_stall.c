// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_stall.c - which waits become warnings, and when. */
#include "lib/test.h"
#include "plan/plan.h"
#include "plan_fixture.h"

#define STALL_MS (DC_STALL_MINUTES * UINT64_C(60000))

static struct dc_action plan_after(struct dc_stall *stall, struct dc_observed *o, uint64_t ms,
                                   uint64_t pulled_bytes)
{
    struct dc_action a;

    o->now_ms += ms;
    dc_plan_next(o, &a);
    dc_stall_check(stall, o, pulled_bytes, &a);
    return a;
}

TEST(a_wait_without_progress_becomes_a_warning)
{
    static void (*const stations[])(struct dc_observed * o) = {at_pending, at_running,
                                                               at_rebound};

    for (size_t i = 0; i < DC_LEN(stations); i++) {
        struct dc_stall stall = {0};
        struct dc_observed o;

        stations[i](&o);
        const struct dc_action first = plan_after(&stall, &o, 0, 0);
        assert_int_equal(first.wait_ms, STALL_MS);
        assert_int_equal(plan_after(&stall, &o, STALL_MS - 1, 0).report.event,
                         first.report.event);
        const struct dc_action late = plan_after(&stall, &o, 1, 0);
        assert_int_equal(late.report.event, DC_EVENT_WARNING);
        assert_string_equal(late.report.reason, first.report.reason);
    }
}

TEST(progress_and_waiting_for_a_user_are_not_stalls)
{
    struct dc_stall stall = {0};
    struct dc_observed o;

    at_running(&o);
    for (uint64_t pulled = 0; pulled < 3; pulled++)
        assert_int_equal(plan_after(&stall, &o, STALL_MS, pulled).report.event, DC_EVENT_NONE);
    at_consumer(&o);
    o.claim.selected_node = "";
    for (int i = 0; i < 2; i++)
        assert_int_equal(plan_after(&stall, &o, STALL_MS, 0).report.event, DC_EVENT_NORMAL);
}

TEST(expected_waits_are_not_reported_as_stalls)
{
    static const struct dc_action actions[] = {
        {.kind = DC_ACT_DROP_FINALIZER, .report = {.phase = DC_PHASE_Filling}},
        {.kind = DC_ACT_REST, .report = {.phase = DC_PHASE_Filling, .event = DC_EVENT_WARNING}},
        {.kind = DC_ACT_REST, .report = {.phase = DC_PHASE_NONE}},
        {.kind = DC_ACT_REST, .report = {.phase = DC_PHASE_Succeeded}},
        {.kind = DC_ACT_REST, .report = {.phase = DC_PHASE_Failed}},
        {.kind = DC_ACT_REST,
         .report = {.phase = DC_PHASE_Filling, .reason = "WaitingForUpload"}},
        {.kind = DC_ACT_REST,
         .report = {.phase = DC_PHASE_Provisioning, .reason = "WaitingForCache"}},
        {.kind = DC_ACT_REST,
         .report = {.phase = DC_PHASE_Filling, .reason = "WaitingForSlot"}},
    };
    struct dc_observed o;

    at_running(&o);
    for (size_t i = 0; i < DC_LEN(actions); i++) {
        struct dc_stall stall = {0};
        struct dc_action a = actions[i];

        dc_stall_check(&stall, &o, 0, &a);
        o.now_ms += STALL_MS;
        dc_stall_check(&stall, &o, 0, &a);
        assert_int_equal(a.wait_ms, 0);
        assert_int_equal(a.report.event, actions[i].report.event);
        assert_string_equal(a.report.message, "");
    }
}

TEST(the_stall_timer_keeps_an_earlier_wake_time)
{
    struct dc_action a = {.kind = DC_ACT_REST,
                          .report = {.phase = DC_PHASE_Filling, .reason = "Filling"},
                          .wait_ms = 5};
    struct dc_stall stall = {0};
    struct dc_observed o;

    at_running(&o);
    dc_stall_check(&stall, &o, 0, &a);
    assert_int_equal(a.wait_ms, 5);
}
