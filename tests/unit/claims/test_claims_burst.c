// SPDX-License-Identifier: Apache-2.0
/*
 * test_claims_burst.c - PVCs that are created together wait for each other, but only for a
 * limited time.
 */
#include "lib/test.h"
#include "observe/backlog.h"

#define NOW_MS  100000u
#define MOST_MS 60000u

static void note_claims(struct dc_burst *burst, unsigned n, uint64_t now_ms)
{
    for (unsigned i = 0; i < n; i++)
        dc_burst_add_arrival(burst, now_ms);
}

TEST(occasional_pvcs_are_not_a_burst)
{
    struct dc_burst burst = {0};
    uint64_t since = 0;

    assert_false(dc_burst_must_wait(&burst, NOW_MS, MOST_MS, &since));
    note_claims(&burst, 3, NOW_MS);
    assert_false(dc_burst_must_wait(&burst, NOW_MS, MOST_MS, &since));
    /* Occasional PVCs do not count as a burst. */
    for (unsigned i = 1; i <= 20; i++)
        dc_burst_add_arrival(&burst, NOW_MS + i * DC_BURST_PAUSE_MS);
    assert_false(dc_burst_must_wait(&burst, NOW_MS + 20 * DC_BURST_PAUSE_MS, MOST_MS, &since));
    assert_int_equal(since, 0);
}

TEST(pvcs_wait_until_a_burst_pauses)
{
    struct dc_burst burst = {0};
    uint64_t since = 0;

    note_claims(&burst, 100, NOW_MS);
    assert_true(dc_burst_must_wait(&burst, NOW_MS + 1, MOST_MS, &since));
    assert_true(dc_burst_must_wait(&burst, NOW_MS + DC_BURST_PAUSE_MS - 1, MOST_MS, &since));
    assert_false(dc_burst_must_wait(&burst, NOW_MS + DC_BURST_PAUSE_MS, MOST_MS, &since));
}

TEST(an_endless_burst_delays_a_pvc_for_a_limited_time)
{
    struct dc_burst burst = {0};
    uint64_t since = 0, now = NOW_MS, waited = 0;

    note_claims(&burst, 100, now);
    while (dc_burst_must_wait(&burst, now, MOST_MS, &since) && waited < 1000) {
        waited++;
        now += DC_BURST_PAUSE_MS / 2;
        dc_burst_add_arrival(&burst, now);
    }
    assert_in_range(waited, 2, 200);
}
