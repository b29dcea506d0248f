// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_cloud.c - disks that live in a zone and have to be attached. */
#include "plan_fixture.h"

#define EMPTY_ZONE (o->agents.zone_is_empty = true, o->agents.fit_node = "")

#define CASES(X)                                                                         \
    X(empty_zone, bound, REST, Filling, "WaitingForNode", EMPTY_ZONE)                    \
    X(zone_emptied, fill, REST, Filling, "WaitingForNode", EMPTY_ZONE;                   \
      o->agents.on_fill_node = false; o->agents.fill_node_gone = true)                   \
    X(empty_zone_of_clone, bound, REST, Filling, "WaitingForNode", EMPTY_ZONE;           \
      o->hidden.route.writer = DC_WRITER_DRIVER; o->attachment.awaits_copy = true)       \
    X(many_lost, resolve, REST, Pending, "TooManyVolumes", o->restarts = 10;             \
      o->now_ms = 3599999)                                                               \
    X(many_lost_an_hour_ago, resolve, CREATE_HIDDEN_CLAIM, Provisioning, "Provisioning", \
      o->restarts = 10;                                                                  \
      o->now_ms = 3600000)

CASES(PLAN_CHANGE)

static void test_table(void **state)
{
    static const struct plan_case cases[] = {CASES(PLAN_ROW)};

    (void)state;
    plan_table("cloud", cases, DC_LEN(cases));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_table)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
