// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_direct_mode.c - which drivers agents call directly, and how long a
 * rejection is remembered.
 */
#include "lib/test.h"
#include "observe/observation.h"

#include "observe_fixture.h"

#define KNOWN   "hostpath.csi.k8s.io"
#define LATER   1000u
#define TEN_MIN 600000u

static const struct dc_agent_settings listed = {
    .direct_drivers = {.item = {"csi.example"}, .n = 1}};

/* A known driver also needs an agent on the volume's node. */
TEST_WITH(direct_mode_needs_a_listed_driver_or_a_known_one_with_an_agent, observe_setup,
          observe_teardown)
{
    struct observe_world *w = *state;
    struct dc_agent_settings agents = listed;
    struct dc_observer observer = {.agents = &agents};

    assert_true(dc_can_use_direct_mode(&observer, w->view, "csi.example", NULL, "", false));
    assert_false(dc_can_use_direct_mode(&observer, w->view, KNOWN, NULL, "", false));
    observe_put(w, DC_KUBE_POD, observed_pod);
    assert_true(dc_can_use_direct_mode(&observer, w->view, KNOWN, NULL, "", false));
    assert_true(dc_can_use_direct_mode(&observer, w->view, KNOWN, NULL, "node-1", false));
    assert_false(dc_can_use_direct_mode(&observer, w->view, KNOWN, NULL, "node-2", false));
    assert_false(
        dc_can_use_direct_mode(&observer, w->view, "csi.unknown", NULL, "node-1", false));
    agents.listed_only = true;
    assert_false(dc_can_use_direct_mode(&observer, w->view, KNOWN, NULL, "node-1", false));
    assert_true(
        dc_can_use_direct_mode(&observer, w->view, "csi.example", NULL, "node-1", false));
}

TEST_WITH(a_driver_that_rejected_the_agent_loses_direct_mode_for_a_while, observe_setup,
          observe_teardown)
{
    struct observe_world *w = *state;
    struct dc_observer observer = {.agents = &listed};
    dc_autojson json_t *class = json_pack("{s{ss}}", "metadata", "name", "own");
    dc_autojson json_t *other = json_pack("{s{ss}}", "metadata", "name", "other");

    observe_put(w, DC_KUBE_POD, observed_pod);
    dc_refusals_add(&observer.refusals, "own", LATER);
    assert_false(dc_can_use_direct_mode(&observer, w->view, KNOWN, class, "", false));
    assert_true(dc_can_use_direct_mode(&observer, w->view, "csi.example", class, "",
                                       false)); /* it is listed */
    assert_true(dc_can_use_direct_mode(&observer, w->view, KNOWN, other, "", false));
    w->view->now_ms = LATER + TEN_MIN - 1;
    assert_false(dc_can_use_direct_mode(&observer, w->view, KNOWN, class, "", false));
    w->view->now_ms = LATER + TEN_MIN;
    assert_true(dc_can_use_direct_mode(&observer, w->view, KNOWN, class, "", false));
}

/* Each StorageClass takes one slot. When all are in use, the oldest is reused. */
TEST_WITH(the_oldest_rejection_is_forgotten_when_the_list_is_full, observe_setup,
          observe_teardown)
{
    struct dc_refusals r = {0};
    char name[16];

    for (unsigned i = 0; i <= DC_REFUSALS_MAX; i++) {
        (void)snprintf(name, sizeof name, "driver-%u", i);
        dc_refusals_add(&r, name, LATER + i);
        dc_refusals_add(&r, name, LATER + i);
    }
    assert_false(dc_refusals_has(&r, "driver-0", LATER));
    for (unsigned i = 1; i <= DC_REFUSALS_MAX; i++) {
        (void)snprintf(name, sizeof name, "driver-%u", i);
        assert_true(dc_refusals_has(&r, name, LATER));
    }
}
