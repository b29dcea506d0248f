// SPDX-License-Identifier: Apache-2.0
/* unit/runtime/test_planned_condition.c - sets reasons and messages. */
#include "lib/test.h"
#include "runtime/planned_condition.h"

TEST(a_condition_is_replaced_as_a_whole)
{
    struct dc_planned_condition c = {0};

    dc_plan_condition(&c, true, "Bound", "PVC %s is bound", "data");
    assert_true(c.is);
    dc_plan_condition(&c, false, "Lost", "%d left", 0);
    assert_false(c.is);
    assert_string_equal(c.reason, "Lost");
    assert_string_equal(c.message, "0 left");
}

TEST(a_message_is_limited_to_its_array)
{
    struct {
        const char *reason;
        char message[6];
    } refusal = {0};

    dc_set_reason(&refusal, "NotFound", "no %s", "snapshot");
    assert_string_equal(refusal.reason, "NotFound");
    assert_string_equal(refusal.message, "no sn");
}
