// SPDX-License-Identifier: Apache-2.0
/* test_profiles_plan.c - the order in which profiles and settings are written. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "profiles/plan.h"

static void actions(void **state)
{
    static const struct {
        struct dc_profiles_observed o;
        enum dc_profiles_action action;
    } rows[] = {
        {{.is_class = true}, DC_PROFILES_CREATE_PROFILE},
        {{.is_class = true, .profile = {.gone = true}}, DC_PROFILES_REST},
        {{.is_class = true, .profile = {.exists = true}}, DC_PROFILES_OWN_PROFILE},
        {{.is_class = true, .profile = {.exists = true, .deleting = true}}, DC_PROFILES_REST},
        {{.is_class = true, .profile = {.exists = true, .owned = true}},
         DC_PROFILES_REPORT_PROFILE},
        {{.is_class = true, .profile = {.exists = true, .owned = true, .current = true}},
         DC_PROFILES_REST},
        /* No CDI object before there is a CDIConfig. */
        {{.cdi = {.exists = false}}, DC_PROFILES_CREATE_CONFIG},
        {{.cdi = {.exists = true}}, DC_PROFILES_CREATE_CONFIG},
        {{.config = {.exists = true}}, DC_PROFILES_UPDATE_CONFIG},
        {{.config = {true, true}}, DC_PROFILES_CREATE_CDI},
        {{.config = {true, true}, .cdi = {.exists = true}}, DC_PROFILES_REPORT_CDI},
        {{.config = {true, true}, .cdi = {.exists = true, .spare = true}},
         DC_PROFILES_DELETE_CDI},
        {{.config = {true, true}, .cdi = {.exists = true, .current = true}}, DC_PROFILES_REST},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++)
        if (dc_profiles_plan_next(&rows[i].o) != rows[i].action)
            fail_msg("row %zu: %d", i, (int)dc_profiles_plan_next(&rows[i].o));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(actions)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
