// SPDX-License-Identifier: Apache-2.0
/*
 * unit/source/test_source_connection_tuner.c - the connections of a download, on simulated
 * networks.
 */
#include "base/num.h"
#include "lib/test.h"
#include "source/http/connection_tuner.h"

enum { SAMPLE_MS = 20, MOST = 32 };
#define MB UINT64_C(1000000)

struct network {
    uint64_t each, link; /* bytes per second */
    uint64_t wait_ms;    /* for the first byte of a part, which then takes a second */
    bool is_blocked;
};

struct download {
    struct connection_tuner width;
    unsigned limit; /* 0 means MOST. */
    unsigned widest;
    uint64_t parallel_ms;
};

/* All connections on the link get the same share of it. */
static void take_sample(struct download *d, const struct network *n, unsigned on_link)
{
    const unsigned connections = d->width.connections;
    const uint64_t receiving_ms =
        connections == 1 ? SAMPLE_MS
                         : UINT64_C(1000) * SAMPLE_MS * connections / (1000 + n->wait_ms);
    const struct throughput_sample sample = {.ms = SAMPLE_MS,
                                             .bytes = DC_MIN(n->each, n->link / on_link) *
                                                      receiving_ms / 1000,
                                             .receiving_ms = receiving_ms,
                                             .blocked_ms = n->is_blocked ? SAMPLE_MS : 0,
                                             .parts = 1};

    connection_tuner_update(&d->width, &sample, connections, d->limit > 0 ? d->limit : MOST);
    d->widest = DC_MAX(d->widest, d->width.connections);
    d->parallel_ms += connections > 1 ? SAMPLE_MS : 0;
}

static unsigned run_for(struct download *d, struct network n, unsigned seconds)
{
    for (unsigned ms = 0; ms < seconds * 1000; ms += SAMPLE_MS)
        take_sample(d, &n, d->width.connections);
    return d->width.connections;
}

static const struct network throttled = {5 * MB, 1000 * MB, 30, false};
static const struct network full_link = {1000 * MB, 12 * MB, 30, false};

TEST(connection_count_settles_where_more_gain_nothing)
{
    const struct {
        const char *name;
        struct network network;
        unsigned settled, widest;
    } rows[] = {
        {"each connection is throttled", throttled, 32, 32},
        {"one connection fills the link", full_link, 1, 4},
        {"the link fits six connections", {5 * MB, 30 * MB, 30, false}, 7, 8},
        {"the link fits little more than one connection", {90 * MB, 118 * MB, 30, false}, 2, 4},
        {"the target is the bottleneck", {5 * MB, 1000 * MB, 30, true}, 1, 1},
        {"one connection is already fast", {900 * MB, 9000 * MB, 1, false}, 1, 1},
        {"a very slow server", {2000, 1000 * MB, 30, false}, 1, 1},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct download d = {.width.connections = 1};

        if (run_for(&d, rows[i].network, 5) != rows[i].settled || d.widest != rows[i].widest)
            fail_msg("%s: %u connections, and %u at most", rows[i].name, d.width.connections,
                     d.widest);
    }
}

TEST(with_threads_more_connections_follow_a_fast_one)
{
    struct download d = {.width = {.connections = 1, .has_threads = true}};

    assert_in_range(run_for(&d, (struct network){900 * MB, 9000 * MB, 1, false}, 5), 10, 16);
}

TEST(only_a_distant_stream_that_is_not_slow_starts_wide)
{
    static const struct {
        const char *name;
        bool expected;
        uint64_t rate;
        struct connection_tuner tuner;
    } rows[] = {
        {"a distant server", true, 3 * MB, {.latency_ms = 30}},
        {"a near server", false, 3 * MB, {.latency_ms = DISTANT_MS}},
        {"the link may be congested", false, MB, {.latency_ms = 100}},
        {"one connection is already fast", false, 900 * MB, {.latency_ms = 30}},
        {"an earlier trial has failed", false, 3 * MB, {.latency_ms = 30, .pauses = 1}},
        {"the target is the bottleneck",
         false,
         3 * MB,
         {.latency_ms = 30, .round = {.ms = 100, .blocked_ms = 60}}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct connection_tuner tuner = rows[i].tuner;

        tuner.connections = 1;
        if (connection_tuner_start_wide(&tuner, rows[i].rate, MOST) != rows[i].expected ||
            tuner.connections != (rows[i].expected ? MOST : 1))
            fail_msg("%s", rows[i].name);
    }
}

TEST(a_wide_start_keeps_only_the_connections_that_help)
{
    const struct {
        struct network network;
        uint64_t first_rate;
        unsigned seconds, settled;
    } rows[] = {
        {throttled, 5 * MB, 2, MOST},
        {full_link, 12 * MB, 2, 1},
        {{5 * MB, 30 * MB, 30, false}, 5 * MB, 2, 6},
        /* TCP slow start has hidden the stream's rate. */
        {full_link, 3 * MB, 2, 4},
        {full_link, 3 * MB, 52, 1},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct download d = {.width = {.connections = 1, .latency_ms = 30}};

        assert_true(connection_tuner_start_wide(&d.width, rows[i].first_rate, MOST));
        assert_int_equal(run_for(&d, rows[i].network, rows[i].seconds), rows[i].settled);
    }
}

TEST(a_higher_limit_is_used_at_once)
{
    struct download d = {.width.connections = 1, .limit = 8};

    assert_int_equal(run_for(&d, throttled, 60), 8);
    d.limit = MOST;
    assert_int_equal(run_for(&d, throttled, 2), MOST);
}

TEST(connections_are_closed_when_the_gain_ends)
{
    const struct network later[] = {{5 * MB, 5 * MB, 30, false},
                                    {5 * MB, 1000 * MB, 60000, false}};

    for (size_t i = 0; i < DC_LEN(later); i++) {
        struct download d = {.width.connections = 1};

        assert_int_equal(run_for(&d, throttled, 5), MOST);
        assert_int_equal(run_for(&d, later[i], 3), 1);
    }
}

/* The stream was slow only when it was measured, so each connection seems to keep its rate. */
TEST(fewer_connections_are_tried)
{
    struct download d = {.width.connections = 1};

    assert_int_equal(run_for(&d, throttled, 5), MOST);
    assert_int_equal(run_for(&d, (struct network){1000 * MB, 160 * MB, 30, false}, 22), 1);
}

TEST(trials_without_a_gain_become_rare)
{
    struct download d = {.width.connections = 1};

    run_for(&d, full_link, 3600);
    assert_in_range(d.parallel_ms, 5000, 36000);
    run_for(&d, throttled, 600);
    assert_int_equal(d.widest, MOST);
}

/* They begin one after the other, so that each trial gains at the cost of the others. */
TEST(neighbours_do_not_escalate)
{
    enum { DOWNLOADS = 20 };
    struct download all[DOWNLOADS];
    unsigned most = 0;

    for (size_t i = 0; i < DOWNLOADS; i++)
        all[i] = (struct download){.width.connections = 1};
    for (unsigned ms = 0; ms < 3600000; ms += SAMPLE_MS) {
        const unsigned begun = DC_MIN(ms / 1700 + 1, (unsigned)DOWNLOADS);
        unsigned on_link = 0;

        for (unsigned i = 0; i < begun; i++)
            on_link += all[i].width.connections;
        for (unsigned i = 0; i < begun; i++)
            take_sample(&all[i], &full_link, on_link);
        most = DC_MAX(most, on_link);
    }
    assert_in_range(most, DOWNLOADS, 4 * DOWNLOADS);
}

/* A stream that was paused for the tables of an image resumes with what the socket has buffered. */
TEST(a_burst_is_not_the_rate_of_the_stream)
{
    struct download d = {.width.connections = 1};

    take_sample(&d, &(struct network){300 * MB, 1000 * MB, 30, false}, 1);
    assert_int_equal(run_for(&d, throttled, 5), MOST);
}

/* Parts in TCP's slow start gain nothing either, but they leave the stream its rate. */
TEST(a_trial_that_slows_the_stream_ends_at_once)
{
    const struct throughput_sample alone = {.ms = 1000, .bytes = MB, .receiving_ms = 1000};

    for (unsigned is_slowed = 0; is_slowed < 2; is_slowed++) {
        const struct throughput_sample beside = {.ms = 1000,
                                                 .bytes = MB,
                                                 .receiving_ms = 4000,
                                                 .stream_ms = 1000,
                                                 .stream_bytes = is_slowed ? MB / 4 : MB};
        struct connection_tuner width = {.connections = 1};

        connection_tuner_update(&width, &alone, 1, MOST);
        connection_tuner_update(&width, &alone, 1, MOST);
        assert_int_equal(width.connections, 4);
        connection_tuner_update(&width, &beside, 4, MOST);
        assert_int_equal(width.connections, is_slowed ? 1 : 4);
    }
}

/* As when SHA-256 is the limit: the window is full, and little arrives until it has room again. */
TEST(a_slow_receiver_is_judged_over_seconds)
{
    const struct network held_up = {5 * MB, 5 * MB, 30, true};
    struct download d = {.width.connections = 1};

    assert_int_equal(run_for(&d, throttled, 5), MOST);
    assert_true(run_for(&d, held_up, 3) > 1);
    assert_int_equal(run_for(&d, held_up, 10), 1);
}

TEST(refusals_reduce_the_connection_count)
{
    struct download d = {.width.connections = 1};

    run_for(&d, throttled, 5);
    connection_tuner_halve(&d.width);
    assert_int_equal(run_for(&d, throttled, 10), MOST / 2);
    assert_int_equal(run_for(&d, throttled, 120), MOST);
    connection_tuner_disable(&d.width);
    assert_int_equal(run_for(&d, throttled, 3600), 1);
}

TEST(requests_are_limited_only_where_that_costs_little)
{
    static const struct {
        const char *name;
        bool expected;
        struct connection_tuner tuner;
    } rows[] = {
        {"a near server with a moderate rate",
         true,
         {.latency_ms = 2, .check = {.ms = 20, .bytes = 100000}}},
        {"a near server with a measured moderate rate",
         true,
         {.latency_ms = 2, .check_ms = 40, .stream_rate = 20 * DC_MIB}},
        {"a distant server with a reliable sample",
         true,
         {.latency_ms = 100, .check = {.ms = 200, .bytes = 100000}}},
        {"a distant server with a short sample",
         false,
         {.latency_ms = 100, .check = {.ms = 20, .bytes = 10000}}},
        {"the round trips would cost too much",
         false,
         {.latency_ms = 20, .check_ms = 40, .stream_rate = 90 * DC_MIB}},
        {"one connection is already fast",
         false,
         {.latency_ms = 1, .check = {.ms = 20, .bytes = 10 * DC_MIB}}},
        {"the target is the bottleneck",
         false,
         {.latency_ms = 2, .check = {.ms = 20, .blocked_ms = 20}}},
        {"the measured rate is zero", false, {.latency_ms = 2, .check_ms = 40}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct connection_tuner tuner = rows[i].tuner;

        print_message("%s\n", rows[i].name);
        tuner.connections = 1;
        if (connection_tuner_allows_limit(&tuner, 8 * DC_MIB) != rows[i].expected)
            fail_msg("%s", rows[i].name);
    }
}
