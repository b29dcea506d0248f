// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_request_limit.c - the size of requests behind a reverse proxy. */
#include "base/num.h"
#include "lib/test.h"
#include "source/http/request_limit.h"

TEST(the_next_request_follows_rate_and_latency)
{
    enum { MB = 1000000 };
    static const struct {
        const char *name;
        struct http_request_timing last;
        uint64_t expected;
    } rows[] = {
        {"a slow connection returns to the minimum", {4 * MB, 2, 3999, 2}, MB},
        {"a burst from a nearby server only doubles it", {MB, 2, 0, 2}, 2 * MB},
        {"it lasts twenty round trips", {MB, 100, 199, 100}, 10 * MB},
        {"it grows quickly for a distant server", {MB, 100, 9, 100}, 14 * MB},
        {"a cache miss ends the limit", {MB, 1500, 199, 2}, 0},
        {"high latency is no cache miss", {MB, 1500, 9999, 1000}, 2 * MB},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const uint64_t limit = http_choose_next_request_limit(&rows[i].last, MB);

        if (limit != rows[i].expected)
            fail_msg("%s: got %llu", rows[i].name, (unsigned long long)limit);
    }
}
