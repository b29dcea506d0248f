// SPDX-License-Identifier: Apache-2.0
/*
 * unit/source/test_any_order.c - a distant source that may deliver in any order, with
 * misbehaving servers. The connection count is fixed. The stream stalls, so that the parts have
 * to take over.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "source/http/any_order.h"
#include "source/http/parallel_ranges.h"
#include "source/http/pulled_ranges.h"
#include "unit/source/source_fixture.h"

enum { BYTES = (24 << 20) + 1, SPAN = 32 << 10, WIDTH = 4, STREAMED = 1 << 20 };
/* The range that may be delivered in any order. */
enum { FROM = 2 * SPAN, TO = 22 << 20 };

static char body[BYTES], other_body[BYTES];
#define WHOLE  .body = body, .len = BYTES, .etag = "\"v1\"", .delay_ms = DISTANT_MS + 1
#define OTHER  .body = other_body, .len = BYTES, .delay_ms = DISTANT_MS + 1
#define STALLS WHOLE, .stall = true, .stall_after = STREAMED
/* Whichever part gets this response holds up the file order. */
#define STUCK WHOLE, .stall = true, .stall_after = STREAMED + 777

struct scene {
    struct t_server *server;
    struct t_pull t;
    struct dc_parallel_ranges ahead;
    struct dc_memory_account account;
    uint64_t peak_memory;
    bool is_pulled[BYTES / SPAN + 1];
    uint64_t prefix;   /* Length of the complete start of the file. */
    uint64_t furthest; /* The greatest distance of a span from the prefix. */
};

static int make_body(void **state)
{
    (void)state;
    for (size_t i = 0; i < BYTES; i++)
        body[i] = (char)(i * 31 + i / 251 + (i >> 16));
    return 0;
}

static bool record_memory(struct dc_memory_account *account, uint64_t bytes)
{
    struct scene *s = dc_container_of(account, struct scene, account);

    s->peak_memory = DC_MAX(s->peak_memory, bytes);
    return true;
}

/* Pulls a span, and checks what source/http/any_order.h promises about it. */
static enum dc_pull pull_span(struct scene *s)
{
    const enum dc_pull got = t_pull_one(&s->t);
    const uint64_t off = s->t.last_off, end = off + s->t.last_len;

    if (got != DC_PULL_SPAN)
        return got;
    assert_int_equal(off % SPAN, 0);
    assert_int_equal(end, DC_MIN(off + SPAN, (uint64_t)BYTES));
    assert_memory_equal(s->t.out + off, body + off, end - off);
    assert_false(s->is_pulled[off / SPAN]);
    assert_true(off == s->prefix || (s->prefix >= FROM && end <= TO));
    s->is_pulled[off / SPAN] = true;
    s->furthest = DC_MAX(s->furthest, off - s->prefix);
    while (s->prefix < BYTES && s->is_pulled[s->prefix / SPAN])
        s->prefix += SPAN;
    return got;
}

static void begin(struct scene *s, const struct t_reply *script, size_t n, bool keep)
{
    *s = (struct scene){.server = t_server_start(script, n),
                        .ahead = {.max_connections = WIDTH + 1,
                                  .part_bytes = DC_MIB / 4,
                                  .window_bytes = WIDTH * DC_MIB,
                                  .account = &s->account,
                                  .account_limit = UINT64_MAX,
                                  .tuner = {.connections = 1, .pause_ms = UINT64_MAX}},
                        .account.may_use = record_memory};
    t_pull_init(&s->t, BYTES);
    s->t.cap = SPAN;
    s->t.keep = keep;
    s->t.options.max_kept_buffers = keep ? 3 : 0;
    s->t.options.buffer_bytes = 2 * SPAN;
    s->t.options.backoff.cap_ms = 1;
    s->t.spec =
        (struct dc_source_spec){.kind = DC_SOURCE_HTTP, .url = t_server_url(s->server, "/x")};
    s->t.options.parallel_ranges = &s->ahead;
    t_pull_open(&s->t);
    while (!s->t.src->has_info)
        assert_int_equal(dc_loop_step(s->t.loop, 10, &s->t.err), 0);
    assert_false(dc_source_prefers_any_order(s->t.src));
    s->t.src->on_etag_change = DC_ETAG_CHANGE_FAIL;
    assert_true(dc_source_prefers_any_order(s->t.src));
    assert_int_equal(dc_source_allow_any_order(s->t.src, FROM, TO, SPAN, &s->t.err), 0);
    s->ahead.tuner.connections = WIDTH;
    s->ahead.tuner.stream_rate = 4 * DC_MIB;
}

static void end(struct scene *s)
{
    t_pull_close(&s->t);
    t_server_stop(s->server);
    assert_int_equal(s->account.used, 0);
    assert_int_equal(s->ahead.running, 0);
}

static void pull_rest(struct scene *s)
{
    while (pull_span(s) == DC_PULL_SPAN)
        ;
    assert_int_equal(s->t.err.kind, DC_OK);
    assert_int_equal(s->t.bytes, BYTES);
    assert_int_equal(s->t.src->pulled, BYTES);
}

TEST(a_stuck_part_holds_up_no_other)
{
    for (int keep = 0; keep < 2; keep++) {
        const struct t_reply script[] = {{STALLS}, {STUCK}, {WHOLE}};
        struct scene s;

        begin(&s, script, DC_LEN(script), keep);
        pull_rest(&s);
        assert_true(s.furthest > 2 * s.ahead.window_bytes);
        assert_true(s.peak_memory <= s.ahead.window_bytes);
        assert_true(t_server_sent(s.server) < BYTES + 2 * STREAMED);
        end(&s);
    }
}

/* The stream then reads through ranges that the consumer already has. */
TEST(no_byte_is_delivered_twice_after_a_failure)
{
    static const struct t_reply failures[] = {
        {.status = 403}, {OTHER, .etag = "\"v1\"", .wrong_range = 1}, {.silent = true}};

    for (size_t i = 0; i < DC_LEN(failures); i++) {
        const struct t_reply script[] = {
            {STALLS},
            {WHOLE, .fragment = 64 << 10, .pace_ms = 5, .cut = true, .cut_after = 2 << 20},
            {WHOLE},
            {WHOLE},
            {WHOLE},
            {WHOLE},
            failures[i],
            failures[i],
            failures[i],
            {WHOLE}};
        struct scene s;

        begin(&s, script, DC_LEN(script), i % 2);
        pull_rest(&s);
        assert_true(s.furthest > 0);
        end(&s);
    }
}

TEST(the_standby_finishes_around_the_pulled_ranges)
{
    const struct t_reply script[] = {
        {WHOLE, .fragment = 256 << 10, .pace_ms = 10},
        {WHOLE, .fragment = 64 << 10, .pace_ms = 5, .cut = true, .cut_after = 2 << 20},
        {WHOLE},
        {WHOLE},
        {WHOLE},
        {.status = 403}};
    struct scene s;

    begin(&s, script, DC_LEN(script), true);
    pull_rest(&s);
    assert_true(s.furthest > 0);
    end(&s);
}

TEST(a_new_version_is_not_mixed_in)
{
    const struct t_reply script[] = {{WHOLE, .cut = true, .cut_after = STREAMED},
                                     {OTHER, .etag = "\"v2\"", .deaf = true}};
    struct scene s;

    begin(&s, script, DC_LEN(script), true);
    while (pull_span(&s) == DC_PULL_SPAN)
        ;
    assert_int_equal(s.t.err.kind, DC_CHANGED);
    end(&s);
}

/* Both responses have the same ETag, so only a comparison with the stream reveals it. */
TEST(nothing_is_pulled_ahead_before_the_comparison_with_the_stream)
{
    const struct t_reply script[] = {{WHOLE, .fragment = 256 << 10, .pace_ms = 10},
                                     {OTHER, .etag = "\"v1\""}};
    struct scene s;

    begin(&s, script, DC_LEN(script), true);
    s.ahead.tuner.check_ms = 1000; /* The stream keeps a long lead. */
    pull_rest(&s);
    assert_true(t_server_requests(s.server) > 2);
    assert_int_equal(s.furthest, 0);
    end(&s);
}

TEST(a_slow_last_part_is_split)
{
    const struct t_reply script[] = {
        {STALLS}, {WHOLE, .fragment = 64 << 10, .pace_ms = 20}, {WHOLE}};
    struct scene s;

    begin(&s, script, DC_LEN(script), true);
    s.ahead.tuner.stream_rate = 20 * DC_MIB; /* One part for each connection. */
    pull_rest(&s);
    unsigned same_ends = 0;
    for (size_t i = 1; t_server_request(s.server, i); i++) {
        const char *last = strchr(strstr(t_server_request(s.server, i), "bytes="), '-');

        for (size_t k = 1; k < i; k++)
            same_ends +=
                memmem(t_server_request(s.server, k), strlen(t_server_request(s.server, k)),
                       last, strcspn(last, "\n")) != NULL;
    }
    assert_true(same_ends > 0);
    assert_int_equal(s.t.src->retries, 0);
    end(&s);
}

TEST(a_seek_forgets_what_was_pulled_ahead)
{
    const struct t_reply script[] = {{STALLS}, {STUCK}, {WHOLE}};
    struct scene s;

    begin(&s, script, DC_LEN(script), true);
    while (s.furthest == 0)
        assert_int_equal(pull_span(&s), DC_PULL_SPAN);
    t_pull_seek(&s.t, 0, UINT64_MAX);
    memset(s.is_pulled, 0, sizeof s.is_pulled);
    s.prefix = s.furthest = 0;
    while (pull_span(&s) == DC_PULL_SPAN)
        ;
    assert_int_equal(s.t.bytes, BYTES);
    assert_int_equal(s.furthest, 0);
    end(&s);
}

TEST(pulled_ranges_merge_and_answer_for_a_length)
{
    struct pulled_ranges set = {0};
    uint64_t len = 100;

    pulled_ranges_add(&set, 50, 10);
    pulled_ranges_add(&set, 10, 10);
    pulled_ranges_add(&set, 30, 10);
    pulled_ranges_add(&set, 20, 10);
    assert_int_equal(set.n, 2);
    assert_false(pulled_ranges_has(&set, 5, &len));
    assert_int_equal(len, 5);
    assert_int_equal(pulled_ranges_skip(&set, 10), 40);
    assert_int_equal(pulled_ranges_skip(&set, 40), 40);
    pulled_ranges_drop_before(&set, 40);
    assert_int_equal(pulled_ranges_skip(&set, 10), 10);
    assert_int_equal(pulled_ranges_skip(&set, 59), 60);
}

int main(void)
{
    return t_run_tests(make_body, NULL);
}
