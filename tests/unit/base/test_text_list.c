// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_text_list.c - finds an item in a comma-separated list. */
#include "base/text/text_list.h"
#include "lib/test.h"

TEST(only_whole_items_are_found)
{
    assert_true(dc_comma_list_contains("cpu", "cpu"));
    assert_true(dc_comma_list_contains("cpuset,cpu", "cpu"));
    assert_true(dc_comma_list_contains(",a,,cpu,", "cpu"));
    assert_false(dc_comma_list_contains("cpuset,vcpu,cp", "cpu"));
    assert_false(dc_comma_list_contains("a,b", "a,b"));
    assert_false(dc_comma_list_contains(",a,,b,", ""));
    assert_false(dc_comma_list_contains("", ""));
}
