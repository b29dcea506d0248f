// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_text_list.c - finds an item in a comma-separated list. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/text/text_list.h"

static void only_whole_items_are_found(void **state)
{
    (void)state;
    assert_true(dc_comma_list_contains("cpu", "cpu"));
    assert_true(dc_comma_list_contains("cpuset,cpu", "cpu"));
    assert_true(dc_comma_list_contains(",a,,cpu,", "cpu"));
    assert_false(dc_comma_list_contains("cpuset,vcpu,cp", "cpu"));
    assert_false(dc_comma_list_contains("a,b", "a,b"));
    assert_false(dc_comma_list_contains(",a,,b,", ""));
    assert_false(dc_comma_list_contains("", ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_whole_items_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
