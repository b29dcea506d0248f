// SPDX-License-Identifier: Apache-2.0
/* unit/embed/test_version.c - which versions of the library can stand in for which. */
#include "embed/version.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "decant/agent.h"
#include "decant/decant.h"

static void version_compatibility_follows_the_rules(void **state)
{
    static const struct {
        const char *name;
        unsigned built_for, at_hand;
        bool fits;
    } rows[] = {
        {"the same version", DC_VERSION_OF(0, 1, 0), DC_VERSION_OF(0, 1, 0), true},
        {"a later patch release", DC_VERSION_OF(0, 1, 0), DC_VERSION_OF(0, 1, 7), true},
        {"an earlier patch release", DC_VERSION_OF(0, 1, 7), DC_VERSION_OF(0, 1, 0), true},
        {"a later minor release of 0.x", DC_VERSION_OF(0, 1, 999), DC_VERSION_OF(0, 2, 0),
         true},
        {"an earlier minor release of 0.x", DC_VERSION_OF(0, 2, 0), DC_VERSION_OF(0, 1, 999),
         false},
        {"1.0 for a program built for 0.x", DC_VERSION_OF(0, 999, 0), DC_VERSION_OF(1, 0, 0),
         true},
        {"0.x for a program built for 1.0", DC_VERSION_OF(1, 0, 0), DC_VERSION_OF(0, 999, 0),
         false},
        {"an earlier patch release of 1.x", DC_VERSION_OF(1, 2, 3), DC_VERSION_OF(1, 2, 0),
         true},
        {"a later minor release of 1.x", DC_VERSION_OF(1, 2, 3), DC_VERSION_OF(1, 3, 0), true},
        {"an earlier minor release of 1.x", DC_VERSION_OF(1, 3, 0), DC_VERSION_OF(1, 2, 999),
         false},
        {"a later major release", DC_VERSION_OF(1, 0, 0), DC_VERSION_OF(2, 0, 0), true},
        {"an earlier major release", DC_VERSION_OF(2, 0, 0), DC_VERSION_OF(1, 9, 0), false},
        {"the program gives no version", 0, DC_VERSION_OF(0, 1, 0), false},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        if (dc_version_is_compatible(rows[i].built_for, rows[i].at_hand) != rows[i].fits)
            fail_msg("%s", rows[i].name);
    }
}

static void version_text_matches_the_version_number(void **state)
{
    char text[32];

    (void)state;
    snprintf(text, sizeof text, "%u.%u.%u", dc_version_number() / 1000000,
             dc_version_number() / 1000 % 1000, dc_version_number() % 1000);
    assert_string_equal(dc_version(), text);
    assert_string_equal(dc_version(), DECANT_VERSION);
}

static void another_version_is_refused(void **state)
{
    struct dc_err err = {0};

    (void)state;
    assert_int_equal(dc_init_for(DC_VERSION_OF(12, 34, 56), &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "built for libdecant 12.34.56, but " DECANT_VERSION));
}

static void a_struct_of_a_later_version_is_refused(void **state)
{
    const struct {
        struct dc_agent_config known;
        const char *later;
    } config = {.later = "something that must not be ignored"};
    struct dc_agent *agent = NULL;
    struct dc_err err = {0};

    (void)state;
    assert_int_equal(dc_agent_start_sized(&config.known, sizeof config, &agent, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_null(agent);
}

static void begin_and_end_go_in_pairs(void **state)
{
    struct dc_err err = {0};

    (void)state;
    assert_int_equal(dc_init(&err), 0);
    assert_int_equal(dc_init(&err), 0);
    dc_exit();
    dc_exit();
    assert_int_equal(dc_init(&err), 0);
    dc_exit();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(version_compatibility_follows_the_rules),
        cmocka_unit_test(version_text_matches_the_version_number),
        cmocka_unit_test(another_version_is_refused),
        cmocka_unit_test(a_struct_of_a_later_version_is_refused),
        cmocka_unit_test(begin_and_end_go_in_pairs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
