// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_calls.c - calls to all agents are spread over time. */
#include "base/num.h"
#include "lib/test.h"
#include "shared/agent_client/agent_calls.h"

TEST(calls_to_many_agents_are_spread_over_time)
{
    static uint64_t turns_ms[5000];
    struct dc_view view = {.now_ms = 1000};
    struct dc_outcome out = {0};
    struct dc_agents *agents = dc_agents_new(NULL);
    unsigned at_once = 0;

    for (size_t i = 0; i < DC_LEN(turns_ms); i++) {
        out.wake_ms = 0;
        at_once += dc_agents_acquire_call_slot(agents, &view, &turns_ms[i], &out);
    }
    assert_int_equal(at_once, 32);
    assert_in_range(out.wake_ms, 240000, 250000);

    /* If the last call is woken early, it keeps its turn. */
    view.now_ms += out.wake_ms - 1;
    assert_false(dc_agents_acquire_call_slot(agents, &view, &turns_ms[4999], &out));
    assert_int_equal(out.wake_ms, 1);
    view.now_ms++;
    assert_true(dc_agents_acquire_call_slot(agents, &view, &turns_ms[4999], &out));
    assert_int_equal(turns_ms[4999], 0);
    dc_agents_free(agents);
}
