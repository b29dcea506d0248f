// SPDX-License-Identifier: Apache-2.0
/*
 * unit/source/test_source_restart.c - broken downloads that resume from another mirror or start
 * over.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "unit/source/source_fixture.h"

enum { BYTES = 300001 };
#define DATE  "Mon, 01 Jan 2024 00:00:00 GMT"
#define LATER "Mon, 01 Jan 2024 00:01:00 GMT"

static char body[BYTES];
#define WHOLE .body = body, .len = BYTES

static int body_make(void **state)
{
    (void)state;
    for (size_t i = 0; i < BYTES; i++)
        body[i] = (char)(i * 31 + i / 251);
    return 0;
}

static void begin(struct t_pull *t, struct t_server *s)
{
    t_pull_init(t, BYTES + 10);
    t->spec = (struct dc_source_spec){.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x")};
}

static void same(const struct t_pull *t, uint64_t off, uint64_t len)
{
    assert_int_equal(t->bytes, len);
    assert_memory_equal(t->out + off, body + off, len);
}

/* Without a validator, only the data itself can show that the version has changed. */
TEST(download_starts_over_without_a_validator)
{
    static const char date[] = "Last-Modified: " DATE "\r\nDate: " DATE "\r\n";
    static char other[BYTES];
    const struct {
        const char *about;
        struct t_reply script[3];
        enum dc_err_kind want;
    } rows[] = {
        {"cut twice",
         {{WHOLE, .cut = true, .cut_after = 100000},
          {WHOLE, .cut = true, .cut_after = 200000},
          {WHOLE}},
         DC_OK},
        {"chunks, a weak tag, and once less than before",
         {{WHOLE, .etag = "W/\"1\"", .chunked = true, .cut = true, .cut_after = 100000},
          {WHOLE, .etag = "W/\"2\"", .chunked = true, .cut = true, .cut_after = 50000},
          {WHOLE, .etag = "W/\"3\"", .chunked = true}},
         DC_OK},
        {"a date that may stand for two versions",
         {{WHOLE, .headers = date, .cut = true, .cut_after = 7}, {WHOLE}, {WHOLE}},
         DC_OK},
        {"another file",
         {{WHOLE, .cut = true, .cut_after = 100000},
          {.body = other, .len = BYTES},
          {.body = other, .len = BYTES}},
         DC_CHANGED},
        {"never further",
         {{WHOLE, .cut = true, .cut_after = 100000},
          {WHOLE, .cut = true, .cut_after = 100000},
          {WHOLE, .cut = true, .cut_after = 100000}},
         DC_REMOTE},
    };

    memcpy(other, body, BYTES);
    other[99999]++;
    for (size_t i = 0; i < DC_LEN(rows) * 2; i++) {
        struct t_server *s = t_server_start(rows[i / 2].script, 3);
        struct t_pull t;

        begin(&t, s);
        t.options.max_tries = 2;
        t.keep = i % 2;
        t.options.max_kept_buffers = i % 2 ? 2 : 0;
        t_pull_open(&t);
        t_pull_all(&t, rows[i / 2].want);
        if (rows[i / 2].want == DC_OK)
            same(&t, 0, BYTES);
        assert_null(strstr(t_server_request(s, 1), "Range"));
        assert_true(t_server_requests(s) <= 3);
        t_pull_close(&t);
        t_server_stop(s);
    }
}

/* A redirector that names another mirror each time; each has a tag of its own, and some lack the file. */
TEST(download_stays_with_one_mirror)
{
    static const struct t_reply at_mirrors[] = {
        {WHOLE, .etag = "\"1\"", .last_modified = DATE, .date = LATER, .cut = true,
         .cut_after = 99999},
        {WHOLE, .etag = "\"1\"", .last_modified = DATE, .date = LATER, .cut = true,
         .cut_after = 50000},
        {.status = 403, .body = "expired", .len = 7},
        {.status = 404, .body = "", .len = 0},
        {WHOLE, .etag = "\"3\"", .last_modified = DATE, .date = LATER},
        {WHOLE, .etag = "\"1\"", .last_modified = DATE, .date = LATER},
    };
    static const char *const asked[] = {"/m1 ", "/m1 ", "/m1 ", "/m2 ", "/m3 ", "/m4 "};
    struct t_server *mirrors = t_server_start(at_mirrors, DC_LEN(at_mirrors));
    struct t_reply at_first[4] = {{0}};
    char to[4][128];
    struct t_pull t;

    for (int i = 0; i < 4; i++) {
        snprintf(to[i], sizeof to[i], "Location: %s%d\r\n", t_server_url(mirrors, "/m"), i + 1);
        at_first[i] = (struct t_reply){.status = 302, .headers = to[i], .body = ""};
    }
    struct t_server *s = t_server_start(at_first, 4);
    begin(&t, s);
    t.spec.user = "me";
    t.spec.password = "secret";
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    same(&t, 0, BYTES);
    assert_string_equal(t.src->info.validator, DATE);
    assert_int_equal(t_server_requests(s), 4);
    assert_non_null(strstr(t_server_request(s, 3), "\nAuthorization: Basic "));
    assert_int_equal(t_server_requests(mirrors), DC_LEN(asked));
    for (size_t i = 0; i < DC_LEN(asked); i++) {
        const char *request = t_server_request(mirrors, i);

        assert_memory_equal(request + strlen("GET "), asked[i], strlen(asked[i]));
        assert_null(strstr(request, "Authorization"));
        assert_int_equal(i > 0, strstr(request, "\nIf-Range: \"1\"") != NULL);
    }
    t_pull_close(&t);
    t_server_stop(s);
    t_server_stop(mirrors);
}

/* Persistent errors are reported early, and so is the reason for a wait. */
TEST(long_waits_are_reported)
{
    static const struct t_reply tomorrow = {
        .status = 503, .headers = "Retry-After: 86400\r\n", .body = ""};
    static const struct t_reply soon = {
        .status = 503, .headers = "Retry-After: 50\r\n", .body = ""};
    static const struct t_reply never = {WHOLE, .stall = true, .stall_after = 5000};
    static const struct t_reply slowly = {WHOLE, .fragment = 1, .pace_ms = 100};
    const struct t_reply *const waits[] = {&soon, &never, &slowly};
    static const char *const says[] = {"answers 503", "has sent nothing", "less than 1 KiB"};
    struct t_server *s = t_server_start(&tomorrow, 1);
    struct t_pull t;

    begin(&t, s);
    t_pull_open(&t);
    t_pull_all(&t, DC_REMOTE);
    assert_non_null(strstr(t.err.msg, "asks not to be retried before 2"));
    assert_int_equal(t_server_requests(s), 1);
    t_pull_close(&t);
    t_server_stop(s);
    s = t_server_start(
        &(struct t_reply){.status = 302, .headers = "Location: /x\r\n", .body = ""}, 1);
    begin(&t, s);
    t_pull_open(&t);
    t_pull_all(&t, DC_REMOTE);
    assert_int_equal(t.src->retries, 1); /* in a circle, and again once */
    t_pull_close(&t);
    t_server_stop(s);
    for (size_t i = 0; i < DC_LEN(waits); i++) {
        uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
        struct dc_err err = {0};

        s = t_server_start(waits[i], 1);
        begin(&t, s);
        t_pull_open(&t);
        while (!t.src->wait_reason[0] && dc_clock_ns() < until)
            assert_int_equal(dc_loop_step(t.loop, 100, &err), 0);
        assert_non_null(strstr(t.src->wait_reason, says[i]));
        assert_non_null(strstr(t.src->wait_reason, i == 0 ? " at 2" : "times out after"));
        t_pull_close(&t);
        t_server_stop(s);
    }
}

/* Ten bytes a second are no progress, however often they come. */
TEST(a_trickle_is_given_up)
{
    static const struct t_reply slowly = {WHOLE, .etag = "\"1\"", .fragment = 1,
                                          .pace_ms = 100};
    struct t_server *s = t_server_start(&slowly, 1);
    struct t_pull t;

    begin(&t, s);
    t.options.stall_timeout_s = 2;
    t.options.max_tries = 1;
    t_pull_open(&t);
    t_pull_all(&t, DC_TIMEOUT);
    assert_int_equal(t.src->retries, 1);
    t_pull_close(&t);
    t_server_stop(s);
}

/* The server may still count the previous connection against a limit. */
TEST(refusal_after_a_successful_request_is_retried)
{
    static const struct t_reply script[] = {
        {WHOLE, .etag = "\"1\""}, {.status = 403, .body = ""}, {WHOLE, .etag = "\"1\""}};
    struct t_server *s = t_server_start(script, DC_LEN(script));
    struct t_pull t;

    begin(&t, s);
    t_pull_open(&t);
    assert_int_equal(t_pull_one(&t), DC_PULL_SPAN);
    t_pull_seek(&t, 1000, 50000);
    t_pull_all(&t, DC_OK);
    same(&t, 1000, 50000);
    t_pull_close(&t);
    t_server_stop(s);
}

int main(void)
{
    return t_run_tests(body_make, NULL);
}
