// SPDX-License-Identifier: Apache-2.0
/* unit/runtime/test_planned_condition.c - sets reasons and messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "runtime/planned_condition.h"

static void a_condition_is_replaced_as_a_whole(void **state)
{
    struct dc_planned_condition c = {0};

    (void)state;
    dc_plan_condition(&c, true, "Bound", "PVC %s is bound", "data");
    assert_true(c.is);
    dc_plan_condition(&c, false, "Lost", "%d left", 0);
    assert_false(c.is);
    assert_string_equal(c.reason, "Lost");
    assert_string_equal(c.message, "0 left");
}

static void a_message_is_limited_to_its_array(void **state)
{
    struct {
        const char *reason;
        char message[6];
    } refusal = {0};

    (void)state;
    dc_set_reason(&refusal, "NotFound", "no %s", "snapshot");
    assert_string_equal(refusal.reason, "NotFound");
    assert_string_equal(refusal.message, "no sn");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_condition_is_replaced_as_a_whole),
        cmocka_unit_test(a_message_is_limited_to_its_array),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
