// SPDX-License-Identifier: Apache-2.0
/*
 * unit/source/test_parallel_ranges.c - parallel range requests that replace a stream, with
 * misbehaving servers. The connection count is fixed, so nothing depends on a rate. A stalled
 * stream cannot finish the download, so the parts have to take over.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "source/http/http_source.h"
#include "source/http/parallel_ranges.h"
#include "unit/source/source_fixture.h"

enum { BYTES = 1500001, PART = 50000, WIDTH = 4, STREAMED = 100000 };
#define V1 "\"v1\""

static char body[BYTES], other_body[BYTES];
#define WHOLE  .body = body, .len = BYTES, .etag = V1
#define STALLS WHOLE, .stall = true, .stall_after = STREAMED

struct scene {
    struct t_server *server;
    struct t_pull t;
    struct dc_parallel_ranges ahead;
    struct dc_memory_account account;
    uint64_t covered, peak;
};

static int make_bodies(void **state)
{
    (void)state;
    for (size_t i = 0; i < BYTES; i++)
        body[i] = (char)(i * 31 + i / 251);
    return 0;
}

static bool cover(struct dc_memory_account *account, uint64_t bytes)
{
    struct scene *s = dc_container_of(account, struct scene, account);

    s->peak = DC_MAX(s->peak, bytes);
    return bytes <= s->covered;
}

static void begin(struct scene *s, const struct t_reply *script, size_t n)
{
    *s = (struct scene){.server = t_server_start(script, n),
                        .ahead = {.max_connections = WIDTH + 1,
                                  .part_bytes = PART,
                                  .window_bytes = 6 * PART,
                                  .account = &s->account,
                                  .account_limit = UINT64_MAX,
                                  .tuner = {.connections = WIDTH, .pause_ms = UINT64_MAX}},
                        .account.may_use = cover,
                        .covered = UINT64_MAX};
    t_pull_init(&s->t, BYTES);
    s->t.spec =
        (struct dc_source_spec){.kind = DC_SOURCE_HTTP, .url = t_server_url(s->server, "/x")};
    s->t.options.parallel_ranges = &s->ahead;
}

static void pull_whole(struct scene *s)
{
    t_pull_open(&s->t);
    t_pull_all(&s->t, DC_OK);
    assert_int_equal(s->t.bytes, BYTES);
    assert_memory_equal(s->t.out, body, BYTES);
}

static void end(struct scene *s)
{
    t_pull_close(&s->t);
    t_server_stop(s->server);
    assert_int_equal(s->account.used, 0);
    assert_int_equal(s->ahead.running, 0);
    assert_null(s->ahead.active_source);
}

static void run_loop(struct scene *s, unsigned ms)
{
    for (const uint64_t until_ms = dc_clock_ms() + ms; dc_clock_ms() < until_ms;)
        assert_int_equal(dc_loop_step(s->t.loop, 10, &s->t.err), 0);
}

static void run_loop_until_requests(struct scene *s, size_t n)
{
    for (int i = 0; i < 6000 && t_server_requests(s->server) < n; i++)
        assert_int_equal(dc_loop_step(s->t.loop, 10, &s->t.err), 0);
    assert_true(t_server_requests(s->server) >= n);
}

/* Requests for the rest of the file, which only a stream makes. */
static unsigned count_later_streams(const struct scene *s)
{
    unsigned n = 0;

    for (size_t i = 1; t_server_request(s->server, i); i++)
        n += strstr(t_server_request(s->server, i), "-\r\n") != NULL;
    return n;
}

TEST(parts_are_handed_on_in_order)
{
    static const struct t_reply others[] = {{WHOLE},
                                            {WHOLE, .fragment = 997},
                                            {WHOLE, .chunked = true},
                                            {WHOLE, .part_max = 20001}};

    for (size_t i = 0; i < 2 * DC_LEN(others); i++) {
        const struct t_reply script[] = {{STALLS}, others[i / 2]};
        struct scene s;

        begin(&s, script, DC_LEN(script));
        s.t.keep = i % 2;
        s.t.options.max_kept_buffers = i % 2 * 3;
        pull_whole(&s);
        assert_true(t_server_requests(s.server) > (BYTES - STREAMED) / PART);
        for (size_t k = 1; t_server_request(s.server, k); k++)
            assert_non_null(strstr(t_server_request(s.server, k), "If-Range: " V1));
        assert_int_equal(s.t.src->retries, 0);
        /* Some of the oldest part may be delivered by the time that the last one is requested. */
        assert_in_range(s.peak, (WIDTH - 1) * PART + 1, s.ahead.window_bytes);
        end(&s);
    }
}

/* It costs neither the other parts nor the width. */
TEST(a_bad_part_is_asked_again)
{
    static const struct t_reply bad[] = {{WHOLE, .cut = true, .cut_after = 777},
                                         {.status = 500},
                                         {WHOLE, .stall = true, .stall_after = 777}};

    for (size_t i = 0; i < DC_LEN(bad); i++) {
        const struct t_reply script[] = {{STALLS}, {WHOLE}, {WHOLE}, {WHOLE},
                                         {WHOLE},  bad[i],  {WHOLE}};
        struct scene s;

        begin(&s, script, DC_LEN(script));
        pull_whole(&s);
        assert_int_equal(count_later_streams(&s), 0);
        assert_int_equal(s.ahead.tuner.connections, WIDTH);
        end(&s);
    }
}

TEST(too_many_requests_are_obeyed)
{
    const struct t_reply script[] = {
        {STALLS}, {WHOLE}, {WHOLE},
        {WHOLE},  {WHOLE}, {WHOLE},
        {WHOLE},  {WHOLE}, {.status = 429, .headers = "Retry-After: 1\r\n"},
        {WHOLE}};
    const uint64_t begun_ms = dc_clock_ms();
    struct scene s;

    begin(&s, script, DC_LEN(script));
    pull_whole(&s);
    assert_true(dc_clock_ms() - begun_ms >= 1000);
    assert_true(s.ahead.tuner.connections <= WIDTH / 2);
    assert_int_equal(count_later_streams(&s), 0);
    end(&s);
}

/* However the range requests fail, the stream completes the download without their data. */
TEST(the_stream_outlasts_bad_ranges)
{
#define OTHER .body = other_body, .len = BYTES
    static const struct t_reply others[] = {
        {OTHER, .etag = V1, .ignore_range = true},
        {OTHER, .etag = V1, .wrong_range = 1},
        {OTHER, .etag = V1, .wrong_total = 1},
        {OTHER, .etag = "\"v2\"", .deaf = true},
        {OTHER, .deaf = true},
        {.status = 403},
        {.status = 503},
        {.silent = true},
    };

    for (size_t i = 0; i < DC_LEN(others); i++) {
        const struct t_reply script[] = {{WHOLE, .fragment = 16384, .pace_ms = 2}, others[i]};
        struct scene s;

        begin(&s, script, DC_LEN(script));
        pull_whole(&s);
        assert_int_equal(count_later_streams(&s), 0);
        assert_int_equal(s.t.src->retries, 0);
        end(&s);
    }
}

/* Both responses have the same ETag, so only a comparison with the stream reveals it. */
TEST(ranges_with_other_bytes_never_replace_the_stream)
{
#define PACED WHOLE, .fragment = PART / 2, .pace_ms = 20
    static const struct {
        const char *name;
        struct t_reply stream, first_part;
        unsigned consumer_pause_ms;
    } rows[] = {
        {"the stream rests where its lead ends", {PACED}, {OTHER, .etag = V1}, 0},
        {"the stream overtakes the first part", {PACED}, {OTHER, .etag = V1, .stall = true}, 0},
        {"the stream waits for the consumer", {WHOLE}, {OTHER, .etag = V1}, 100},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply script[] = {
            rows[i].stream, rows[i].first_part, {OTHER, .etag = V1}};
        struct scene s;

        begin(&s, script, DC_LEN(script));
        s.t.options.buffer_bytes = 0; /* the rest of the file must not fit */
        s.ahead.tuner.connections = 1;
        t_pull_open(&s.t);
        assert_int_equal(t_pull_one(&s.t), DC_PULL_SPAN);
        run_loop(&s, rows[i].consumer_pause_ms);
        s.ahead.tuner.connections = WIDTH;
        s.ahead.tuner.stream_rate = BYTES;
        s.ahead.tuner.check_ms = 1000;
        if (rows[i].consumer_pause_ms > 0) {
            parallel_ranges_on_pull((struct source_http *)s.t.src);
            run_loop_until_requests(&s, 2);
            run_loop(&s, rows[i].consumer_pause_ms);
        }
        t_pull_all(&s.t, DC_OK);
        if (memcmp(s.t.out, body, BYTES) != 0)
            fail_msg("%s: the download has other bytes", rows[i].name);
        assert_true(t_server_requests(s.server) > 1);
        end(&s);
    }
}

TEST(a_new_version_is_not_mixed_in)
{
    const struct t_reply script[] = {
        {STALLS}, {WHOLE}, {WHOLE},
        {WHOLE},  {WHOLE}, {WHOLE},
        {WHOLE},  {WHOLE}, {OTHER, .etag = "\"v2\"", .deaf = true}};
    struct scene s;

    begin(&s, script, DC_LEN(script));
    s.t.options.stall_timeout_s = 1; /* the standby is tried, and is silent */
    t_pull_open(&s.t);
    t_pull_all(&s.t, DC_CHANGED);
    assert_memory_equal(s.t.out, body, s.t.bytes);
    assert_int_equal(s.ahead.tuner.connections, 1);
    end(&s);
}

/* As a signed link or a token does, after a long time. */
TEST(an_expired_login_keeps_the_width)
{
    enum { GOOD = 24 };
    struct t_reply script[GOOD + 2];
    struct scene s;

    for (size_t i = 0; i < DC_LEN(script); i++)
        script[i] = (struct t_reply){WHOLE};
    script[0] = (struct t_reply){STALLS};
    script[GOOD] = (struct t_reply){.status = 403};
    begin(&s, script, DC_LEN(script));
    pull_whole(&s);
    assert_int_equal(count_later_streams(&s), 1);
    assert_int_equal(s.ahead.tuner.connections, WIDTH);
    end(&s);
}

TEST(parts_take_only_memory_that_is_free)
{
    const struct t_reply stalls[] = {{STALLS}, {WHOLE}}, flows = {WHOLE};
    struct scene s;

    begin(&s, stalls, DC_LEN(stalls));
    s.ahead.account_limit = 2 * PART;
    pull_whole(&s);
    assert_int_equal(s.peak, 2 * PART);
    end(&s);

    begin(&s, &flows, 1);
    s.covered = 0;
    pull_whole(&s);
    assert_int_equal(t_server_requests(s.server), 1);
    end(&s);
}

static void pull_until_in_parts(struct scene *s)
{
    t_pull_open(&s->t);
    while (s->t.bytes < STREAMED + 2 * PART)
        assert_int_equal(t_pull_one(&s->t), DC_PULL_SPAN);
    assert_non_null(s->ahead.active_source);
}

TEST(a_seek_or_the_end_drops_all_parts)
{
    const struct t_reply script[] = {{STALLS}, {WHOLE}};
    struct scene s;

    begin(&s, script, DC_LEN(script));
    pull_until_in_parts(&s);
    t_pull_seek(&s.t, 700001, 500000);
    assert_int_equal(s.account.used, 0);
    t_pull_all(&s.t, DC_OK);
    assert_int_equal(s.t.bytes, 500000);
    assert_memory_equal(s.t.out + 700001, body + 700001, 500000);
    end(&s);

    begin(&s, script, DC_LEN(script));
    pull_until_in_parts(&s);
    end(&s);
}

/* An agent lowers it when other fills begin. */
TEST(a_share_of_one_is_one_stream)
{
    const struct t_reply script[] = {{STALLS}, {WHOLE}};
    struct scene s;

    begin(&s, script, DC_LEN(script));
    s.t.options.buffer_bytes = 0; /* the rest of the file must not fit */
    pull_until_in_parts(&s);
    s.ahead.max_connections = 1;
    for (int i = 0; i < 10000 && s.ahead.running > 0; i++)
        assert_int_equal(dc_loop_step(s.t.loop, 100, &s.t.err), 0);
    t_pull_all(&s.t, DC_OK);
    assert_memory_equal(s.t.out, body, BYTES);
    assert_int_equal(count_later_streams(&s), 1);
    end(&s);
}

/* The first response is silent, and the link expires: only a replaced standby can finish. */
TEST(the_standby_is_replaced_in_time)
{
    enum { GOOD = 24 };
    struct t_reply script[GOOD + 1];
    struct scene s;

    for (size_t i = 0; i < DC_LEN(script); i++)
        script[i] = (struct t_reply){WHOLE};
    script[0] = (struct t_reply){STALLS};
    script[GOOD] = (struct t_reply){.status = 403};
    begin(&s, script, DC_LEN(script));
    s.t.options.buffer_bytes = 0; /* the rest of the file must not fit */
    s.t.options.standby_ms = 20;
    s.t.spec.url = t_server_url(s.server, "/x?token=1");
    pull_until_in_parts(&s);
    run_loop_until_requests(&s, GOOD + 1);
    t_pull_all(&s.t, DC_OK);
    assert_memory_equal(s.t.out, body, BYTES);
    end(&s);
}

/* A reverse proxy downloads the rest of the file for each standby request. */
TEST(the_standby_is_replaced_only_before_an_expiry)
{
#define AT_1700000000 "Date: Tue, 14 Nov 2023 22:13:20 GMT\r\n"
#define PROXY         "Server: nginx/1.22.1\r\n" AT_1700000000
    static const struct {
        const char *path, *headers;
        bool is_kept, is_scheduled;
    } rows[] = {
        {"/x", AT_1700000000, true, false},
        {"/x", PROXY, false, false},
        {"/x?token=1", PROXY, true, false},
        {"/x?Expires=1700003600", AT_1700000000, true, true},
        {"/x?Expires=1700003600", PROXY, false, true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply script[] = {{STALLS, .headers = rows[i].headers}, {WHOLE}};
        struct scene s;

        begin(&s, script, DC_LEN(script));
        s.t.options.buffer_bytes = 0; /* the rest of the file must not fit */
        s.t.options.standby_ms = 0;
        s.t.spec.url = t_server_url(s.server, rows[i].path);
        pull_until_in_parts(&s);
        struct http_standby *standby = &((struct source_http *)s.t.src)->standby;
        assert_int_equal(standby->current.req != NULL, rows[i].is_kept);
        assert_int_equal(standby->timer.armed, rows[i].is_scheduled);
        assert_int_equal(count_later_streams(&s), 0);
        if (rows[i].is_scheduled) /* Skip the hour. */
            dc_loop_timer_arm(s.t.loop, &standby->timer, 0);
        for (int k = 0; k < 6000 && count_later_streams(&s) < rows[i].is_scheduled; k++)
            assert_int_equal(dc_loop_step(s.t.loop, 10, &s.t.err), 0);
        t_pull_all(&s.t, DC_OK);
        assert_memory_equal(s.t.out, body, BYTES);
        assert_int_equal(count_later_streams(&s), rows[i].is_scheduled);
        end(&s);
    }
}

/* A cache without the file accepts the range, and then downloads all that comes before it. */
TEST(no_part_precedes_the_range_test)
{
    const struct t_reply script[] = {{WHOLE, .fragment = 16384, .pace_ms = 2},
                                     {WHOLE, .stall = true}};
    struct scene s;

    begin(&s, script, DC_LEN(script));
    s.t.options.ranges = DC_RANGES_TESTED;
    pull_whole(&s);
    assert_int_equal(t_server_requests(s.server), 2);
    assert_non_null(strstr(t_server_request(s.server, 1), "Range: bytes=1500000-1500000\r\n"));
    end(&s);
}

/* The server holds a limited request halfway, and the first part begins near its end. */
static struct source_http *start_parts_after_a_limited_request(struct scene *s)
{
    static const struct t_reply script[] = {{WHOLE, .part_max = PART, .hold_after = PART / 2},
                                            {WHOLE}};

    begin(s, script, DC_LEN(script));
    s->ahead.tuner.stream_rate = PART;
    s->ahead.tuner.check_ms =
        2000; /* Without the limit, the parts would begin further ahead. */
    s->t.options.window_bytes = BYTES;
    t_pull_open(&s->t);
    struct source_http *source = (struct source_http *)s->t.src;
    source->max_request_bytes = PART;
    for (int i = 0; i < 6000 && t_server_requests(s->server) < 2; i++) {
        parallel_ranges_on_pull(source);
        assert_int_equal(dc_loop_step(s->t.loop, 10, &s->t.err), 0);
    }
    assert_true(t_server_requests(s->server) >= 2);
    return source;
}

TEST(parts_do_not_take_over_across_a_gap)
{
    struct scene s;
    struct source_http *source = start_parts_after_a_limited_request(&s);

    assert_true(source->got < PART);
    assert_false(parallel_ranges_take_over(source));
    assert_int_equal(source->state, HTTP_RECEIVING);
    t_server_go(s.server);
    t_pull_all(&s.t, DC_OK);
    assert_memory_equal(s.t.out, body, BYTES);
    end(&s);
}

TEST(parts_continue_where_a_limited_request_ends)
{
    struct scene s;
    struct source_http *source = start_parts_after_a_limited_request(&s);

    t_server_go(s.server);
    for (int i = 0; i < 6000 && source->state == HTTP_RECEIVING; i++)
        assert_int_equal(dc_loop_step(s.t.loop, 10, &s.t.err), 0);
    assert_int_equal(source->state, HTTP_IN_PARTS);
    t_pull_all(&s.t, DC_OK);
    assert_memory_equal(s.t.out, body, BYTES);
    end(&s);
}

int main(void)
{
    return t_run_tests(make_bodies, NULL);
}
