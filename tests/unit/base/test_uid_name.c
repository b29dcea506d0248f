// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_uid_name.c - names that consist of a prefix and a UID. */
#include "base/num.h"
#include "base/text/uid_name.h"
#include "lib/test.h"

#define UID "0f8fad5b-d9cb-469f-a165-70867728950e"

TEST(the_rest_after_the_uid_is_returned)
{
    assert_string_equal(dc_skip_prefix_and_uid("restore-" UID, "restore-"), "");
    assert_string_equal(dc_skip_prefix_and_uid("restore-" UID "-0", "restore-"), "-0");
    assert_true(dc_is_prefix_and_uid("restore-" UID, "restore-"));
    assert_false(dc_is_prefix_and_uid("restore-" UID "0", "restore-"));
    assert_false(dc_is_prefix_and_uid("restore-" UID "x", "restore-"));
}

TEST(other_names_are_refused)
{
    static const char *const rows[] = {"",
                                       "rest",
                                       "restore-",
                                       "restore-fedora",
                                       ("Restore-" UID),
                                       ("my-restore-" UID),
                                       "restore-0f8fad5b-d9cb-469f-a165-70867728950",
                                       "restore-0f8fad5b-d9cb-469f-a165-70867728950E"};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        assert_null(dc_skip_prefix_and_uid(rows[i], "restore-"));
        assert_false(dc_is_prefix_and_uid(rows[i], "restore-"));
    }
}
