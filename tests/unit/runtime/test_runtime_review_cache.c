// SPDX-License-Identifier: Apache-2.0
/* How long the reviews of tokens are remembered, and how often new ones are allowed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/process/review_cache.h"

#define NOW 1000000u

/* Sends 100 new invalid tokens from each client, and returns how many were reviewed. */
static unsigned flood(struct dc_review_cache *c, unsigned clients, uint64_t now_ms)
{
    static unsigned serial;
    unsigned reviewed = 0;
    char token[32], client[32];

    for (unsigned i = 0; i < 100 * clients; i++) {
        (void)snprintf(token, sizeof token, "junk-%u", serial++);
        (void)snprintf(client, sizeof client, "10.0.1.%u", i % clients);
        if (dc_review_cache_check(c, token, client, now_ms) != DC_REVIEW_NEEDED)
            continue;
        dc_review_cache_add(c, token, DC_REVIEW_UNAUTHENTICATED, now_ms);
        reviewed++;
    }
    return reviewed;
}

TEST(each_result_expires)
{
    static const struct {
        enum dc_review_result result;
        uint64_t ms;
    } rows[] = {{DC_REVIEW_ALLOWED, 60000},
                {DC_REVIEW_FORBIDDEN, 10000},
                {DC_REVIEW_UNAUTHENTICATED, 10000},
                {DC_REVIEW_FAILED, 10000}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_review_cache c = {0};

        dc_review_cache_add(&c, "a", rows[i].result, NOW);
        assert_int_equal(dc_review_cache_check(&c, "b", "x", NOW), DC_REVIEW_NEEDED);
        assert_int_equal(dc_review_cache_check(&c, "a", "x", NOW + rows[i].ms - 1),
                         rows[i].result);
        assert_int_equal(dc_review_cache_check(&c, "a", "x", NOW + rows[i].ms),
                         DC_REVIEW_NEEDED);
    }
}

TEST(the_latest_review_counts)
{
    static const enum dc_review_result results[] = {
        DC_REVIEW_ALLOWED,   DC_REVIEW_FAILED,  DC_REVIEW_ALLOWED,
        DC_REVIEW_FORBIDDEN, DC_REVIEW_ALLOWED, DC_REVIEW_UNAUTHENTICATED};
    struct dc_review_cache c = {0};

    for (size_t i = 0; i < DC_LEN(results); i++) {
        dc_review_cache_add(&c, "a", results[i], NOW);
        assert_int_equal(dc_review_cache_check(&c, "a", "x", NOW), results[i]);
    }
}

TEST(one_client_cannot_use_up_the_rate_limit)
{
    struct dc_review_cache c = {0};

    assert_int_equal(flood(&c, 1, NOW), 5);
    assert_int_equal(flood(&c, 1, NOW + 999), 0);
    assert_int_equal(flood(&c, 1, NOW + 1000), 1);
    assert_int_equal(dc_review_cache_check(&c, "a", "x", NOW + 1000), DC_REVIEW_NEEDED);
}

TEST(many_clients_cannot_lock_out_a_known_scraper)
{
    struct dc_review_cache c = {0};
    uint64_t now_ms = NOW;

    dc_review_cache_add(&c, "a", DC_REVIEW_ALLOWED, now_ms);
    assert_int_equal(flood(&c, 50, now_ms), 20);
    for (int i = 0; i < 70; i++) {
        now_ms += 1000;
        assert_int_equal(flood(&c, 50, now_ms), 10);
    }
    assert_int_equal(dc_review_cache_check(&c, "b", "x", now_ms), DC_REVIEW_RATE_LIMITED);
    assert_int_equal(dc_review_cache_check(&c, "a", "x", now_ms), DC_REVIEW_NEEDED);
    dc_review_cache_add(&c, "a", DC_REVIEW_FAILED, now_ms);
    now_ms += 10000;
    assert_int_equal(flood(&c, 50, now_ms), 20);
    assert_int_equal(dc_review_cache_check(&c, "a", "x", now_ms), DC_REVIEW_NEEDED);
}
