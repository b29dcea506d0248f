// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_connection_tuner.c - the number of connections, on simulated networks. */
#include "base/num.h"
#include "lib/test.h"
#include "net/connection_tuner.h"

enum { LOOK_MS = 200 };
#define MB   1000000ull
#define PART (512 * DC_KIB)

struct network {
    uint64_t each, all; /* bytes per second of one connection, and of the link */
    uint64_t wait_ms;   /* for the first byte of a part */
    bool is_held_back;
};

struct run {
    struct dc_connection_tuner width;
    uint64_t now_ms, bytes;
    unsigned widest, trials;
};

static void run_for(struct run *r, const struct network *n, unsigned most, unsigned seconds)
{
    for (unsigned i = 0; i < seconds * 1000 / LOOK_MS; i++) {
        const unsigned connections = r->width.connections;
        const uint64_t in_parts = PART * 1000 / (n->wait_ms + PART * 1000 / n->each);
        const uint64_t rate =
            DC_MIN(connections == 1 ? n->each : connections * in_parts, n->all);
        const uint64_t before = r->bytes;
        const bool was_trial = r->width.is_trial;

        r->bytes += rate * LOOK_MS / 1000;
        r->now_ms += LOOK_MS;
        const struct dc_throughput_sample look = {
            .now_ms = r->now_ms,
            .rate = rate,
            .parts = (unsigned)(r->bytes / PART - before / PART),
            .has_local_bottleneck = n->is_held_back};
        dc_connection_tuner_update(&r->width, &look, most);
        r->widest = DC_MAX(r->widest, r->width.connections);
        r->trials += r->width.is_trial && !was_trial;
    }
}

TEST(connection_count_settles_where_more_gain_nothing)
{
    static const struct {
        const char *name;
        struct network network;
        unsigned most, settled, widest;
    } rows[] = {
        {"each connection is throttled", {5 * MB, 1000 * MB, 30, false}, 32, 32, 32},
        {"throttled, with a limit of 12", {5 * MB, 1000 * MB, 30, false}, 12, 12, 12},
        {"throttled, with a limit of 1", {5 * MB, 1000 * MB, 30, false}, 1, 1, 1},
        {"the link carries six connections", {5 * MB, 30 * MB, 30, false}, 32, 8, 16},
        {"a distant server, where only 32 parts gain",
         {100 * MB, 1000 * MB, 100, false},
         32,
         32,
         32},
        {"a distant server, where eight parts bring less than the stream",
         {100 * MB, 1000 * MB, 100, false},
         8,
         1,
         8},
        {"the link is the limit", {12 * MB, 12 * MB, 30, false}, 32, 1, 16},
        {"the disk is the limit", {5 * MB, 1000 * MB, 30, true}, 32, 1, 1},
        {"one connection is fast enough", {900 * MB, 2000 * MB, 1, false}, 32, 1, 1},
        {"almost no data arrives", {2000, 1000 * MB, 30, false}, 32, 1, 1},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct run r = {.width.connections = 1};

        run_for(&r, &rows[i].network, rows[i].most, 5);
        if (r.width.is_trial || r.width.connections != rows[i].settled ||
            r.widest != rows[i].widest)
            fail_msg("%s: %u connections, and %u at most", rows[i].name, r.width.connections,
                     r.widest);
    }
}

TEST(trials_that_do_not_pay_become_rare)
{
    const struct network link = {12 * MB, 12 * MB, 30, false};
    const struct network throttled = {5 * MB, 1000 * MB, 30, false};
    struct run r = {.width.connections = 1};

    run_for(&r, &link, 32, 3600);
    assert_in_range(r.trials, 8, 11);
    run_for(&r, &throttled, 32, 1000);
    assert_int_equal(r.width.connections, 32);
}

TEST(connection_count_follows_refusals_and_the_limit)
{
    const struct network throttled = {5 * MB, 1000 * MB, 30, false};
    struct run r = {.width.connections = 1};

    run_for(&r, &throttled, 32, 2);
    dc_connection_tuner_shrink(&r.width, r.now_ms);
    run_for(&r, &throttled, 32, 10);
    assert_int_equal(r.width.connections, 16);
    run_for(&r, &throttled, 32, 30);
    assert_int_equal(r.width.connections, 32);

    run_for(&r, &throttled, 3, 1);
    assert_int_equal(r.width.connections, 3);
    run_for(&r, &throttled, 32, 30);
    assert_int_equal(r.width.connections, 32);
}
