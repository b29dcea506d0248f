// SPDX-License-Identifier: Apache-2.0
/* test_claims_probes.c - sources that do not answer keep no other namespace from looking at its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/num.h"
#include "claims/apply.h"

enum { GREEDY = 200, OTHERS = 3 };

/* As dc_run_probe() begins; the answer does not come. */
static void begin_probe(struct dc_action_run *run, const char *node)
{
    (void)node;
    run->stale = dc_probes_enter(run->control, run); /* a field that probes do not use */
}

static unsigned running(const struct dc_action_run *runs, size_t n)
{
    unsigned count = 0;

    for (size_t i = 0; i < n; i++)
        count += runs[i].stale;
    return count;
}

static void nobody_is_kept_out(void **state)
{
    static struct dc_action_run greedy[GREEDY], others[OTHERS];
    struct dc_entry a = {.ns = (char[]){"a"}}, b = {.ns = (char[]){"b"}};
    struct dc_control c = {
        .probes = {.max = DC_PROBES_MAX, .begin = begin_probe, .timer.fire = dc_probes_next}};
    struct dc_err err = {0};

    (void)state;
    assert_int_equal(dc_loop_new(&c.loop, &err), 0);
    for (size_t i = 0; i < GREEDY; i++) {
        greedy[i] = (struct dc_action_run){.control = &c, .entry = &a};
        begin_probe(&greedy[i], "n");
    }
    assert_int_equal(running(greedy, GREEDY), DC_PROBES_MAX / 2);
    for (size_t i = 0; i < OTHERS; i++) {
        others[i] = (struct dc_action_run){.control = &c, .entry = &b};
        begin_probe(&others[i], "n");
    }
    assert_int_equal(running(others, OTHERS), OTHERS);

    /* Each that ends makes room for the next in line, and one that waits may go as well. */
    dc_probes_leave(&c, &greedy[DC_PROBES_MAX]);
    for (size_t i = 0; i < GREEDY; i++)
        if (greedy[i].stale || i == 0)
            dc_probes_leave(&c, &greedy[i]);
    assert_int_equal(dc_loop_step(c.loop, 1000, &err), 0);
    assert_true(greedy[DC_PROBES_MAX / 2].stale);
    assert_false(greedy[DC_PROBES_MAX].stale);
    assert_true(greedy[DC_PROBES_MAX / 2 + 1].stale);
    assert_false(greedy[GREEDY - 1].stale);
    dc_loop_timer_disarm(c.loop, &c.probes.timer);
    dc_loop_free(c.loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nobody_is_kept_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
