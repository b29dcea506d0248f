// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_backlog.c - the cleanup of bound PVCs is deferred until others are
 * bound, but only for a limited time.
 */
#include "lib/test.h"
#include "observe/backlog.h"

#define NOW_MS  100000u
#define OVER_MS (NOW_MS + DC_BACKLOG_PAUSE_MS)

static void note_claims(struct dc_backlog *backlog, struct dc_backlog_claim *claims, unsigned n,
                        enum dc_phase phase, uint64_t now_ms)
{
    const struct dc_report report = {.phase = phase};

    for (unsigned i = 0; i < n; i++)
        dc_backlog_update(backlog, &claims[i], &report, now_ms);
}

TEST(a_few_pvcs_do_not_defer_any_cleanup)
{
    struct dc_backlog_claim claims[DC_BACKLOG_THRESHOLD] = {0}, bound = {0};
    struct dc_backlog backlog = {0};

    note_claims(&backlog, claims, DC_BACKLOG_THRESHOLD - 1, DC_PHASE_Provisioning, NOW_MS);
    note_claims(&backlog, claims, DC_BACKLOG_THRESHOLD - 1, DC_PHASE_Rebinding, NOW_MS);
    assert_int_equal(dc_backlog_defer(&backlog, &bound, NOW_MS), 0);
    dc_backlog_forget(&backlog, &claims[0]);
    note_claims(&backlog, &claims[DC_BACKLOG_THRESHOLD - 1], 1, DC_PHASE_Provisioning, NOW_MS);
    assert_false(dc_backlog_is_active(&backlog, NOW_MS));
    assert_int_equal(dc_backlog_wait_ms(&backlog, NOW_MS), UINT64_MAX);
}

/* They wait for a source, a user or a driver. */
TEST(pvcs_that_wait_for_the_cluster_do_not_defer_cleanup)
{
    const struct dc_report stuck = {.phase = DC_PHASE_Provisioning, .event = DC_EVENT_WARNING};
    struct dc_backlog_claim claims[DC_BACKLOG_THRESHOLD] = {0};
    struct dc_backlog backlog = {0};

    note_claims(&backlog, claims, DC_BACKLOG_THRESHOLD, DC_PHASE_Filling, NOW_MS);
    for (unsigned i = 0; i < DC_BACKLOG_THRESHOLD; i++)
        dc_backlog_update(&backlog, &claims[i], &stuck, NOW_MS);
    assert_false(dc_backlog_is_active(&backlog, NOW_MS));

    note_claims(&backlog, claims, DC_BACKLOG_THRESHOLD, DC_PHASE_Provisioning, NOW_MS);
    note_claims(&backlog, claims, DC_BACKLOG_THRESHOLD, DC_PHASE_Provisioning, OVER_MS - 1);
    assert_true(dc_backlog_is_active(&backlog, OVER_MS - 1));
    assert_false(dc_backlog_is_active(&backlog, OVER_MS));
}

TEST(deferred_cleanups_run_in_order_after_the_burst)
{
    struct dc_backlog_claim claims[DC_BACKLOG_THRESHOLD] = {0},
                            bound[DC_BACKLOG_THRESHOLD + 1] = {0};
    struct dc_backlog backlog = {0};

    note_claims(&backlog, claims, DC_BACKLOG_THRESHOLD, DC_PHASE_Provisioning, NOW_MS);
    for (unsigned i = 0; i <= DC_BACKLOG_THRESHOLD; i++)
        assert_int_equal(dc_backlog_defer(&backlog, &bound[i], NOW_MS),
                         DC_BACKLOG_MAX_DELAY_MS);
    assert_null(dc_backlog_take(&backlog, NOW_MS));
    assert_int_equal(dc_backlog_wait_ms(&backlog, NOW_MS), DC_BACKLOG_PAUSE_MS);

    for (unsigned i = 0; i < DC_BACKLOG_THRESHOLD; i++) {
        assert_ptr_equal(dc_backlog_take(&backlog, OVER_MS), &bound[i]);
        assert_int_equal(dc_backlog_defer(&backlog, &bound[i], OVER_MS), 0);
    }
    assert_int_equal(dc_backlog_deferred_ms(&bound[0], OVER_MS), DC_BACKLOG_PAUSE_MS);
    assert_int_equal(dc_backlog_deferred_ms(&claims[0], OVER_MS), 0);
    assert_null(dc_backlog_take(&backlog, OVER_MS));
    assert_true(dc_backlog_defer(&backlog, &bound[DC_BACKLOG_THRESHOLD], OVER_MS) > 0);
    dc_backlog_forget(&backlog, &bound[0]);
    assert_ptr_equal(dc_backlog_take(&backlog, OVER_MS), &bound[DC_BACKLOG_THRESHOLD]);
}

TEST(an_endless_burst_defers_cleanup_for_a_limited_time)
{
    const uint64_t end_ms = NOW_MS + DC_BACKLOG_MAX_DELAY_MS;
    struct dc_backlog_claim claims[DC_BACKLOG_THRESHOLD] = {0}, bound = {0};
    struct dc_backlog backlog = {0};

    note_claims(&backlog, claims, DC_BACKLOG_THRESHOLD, DC_PHASE_Provisioning, NOW_MS);
    assert_true(dc_backlog_defer(&backlog, &bound, NOW_MS) > 0);
    note_claims(&backlog, claims, 1, DC_PHASE_Rebinding, end_ms - 1);
    assert_int_equal(dc_backlog_defer(&backlog, &bound, end_ms - 1), 1);
    assert_true(dc_backlog_is_active(&backlog, end_ms));
    assert_int_equal(dc_backlog_defer(&backlog, &bound, end_ms), 0);
    dc_backlog_forget(&backlog, &bound);
    assert_null(dc_backlog_take(&backlog, end_ms + DC_BACKLOG_PAUSE_MS));
}
