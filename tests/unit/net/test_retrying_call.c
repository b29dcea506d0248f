// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_retrying_call.c - which answers are tried again, how often, and ranges that resume. */
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "net/retrying_call.h"

enum { SIZE = 100000, MAX_TRIES = 3 };
static char file[SIZE], got[SIZE];

struct result {
    struct dc_err err;
    size_t requests, location_len;
    uint64_t took_ms;
};

static int address_call(struct dc_call *c, struct dc_http_spec *ask, struct dc_err *err)
{
    (void)err;
    ask->url = t_server_url(c->server->arg, "/file");
    ask->use_proxy_env = false;
    return 0;
}

static bool explain_refusal(struct dc_call *c, struct dc_err *err)
{
    (void)dc_fail(err, c->status == 404 ? DC_NOT_FOUND : DC_REMOTE, 0, "refused");
    return false;
}

static bool is_stopped(void *arg)
{
    (void)arg;
    return false;
}

static struct result run_call(const struct t_reply *script, size_t n,
                              struct dc_call_range *range)
{
    struct t_server *server = t_server_start(script, n);
    struct dc_call_server s = {.max_tries = MAX_TRIES,
                               .backoff = {1, 1},
                               .prepare_request = address_call,
                               .on_error_status = explain_refusal,
                               .stopped = is_stopped,
                               .arg = server};
    struct dc_call c = {.server = &s, .method = "GET", .read = range};
    const uint64_t begun = dc_clock_ms();
    struct result r = {0};

    assert_int_equal(dc_loop_new(&s.loop, &r.err), 0);
    assert_int_equal(dc_http_new(s.loop, &s.http, &r.err), 0);
    int rc = dc_call_run(&c, &r.err);
    assert_int_equal(rc, r.err.kind == DC_OK ? 0 : -1);
    r.took_ms = dc_clock_ms() - begun;
    r.location_len = c.location ? strlen(c.location) : 0;
    r.requests = t_server_requests(server);
    dc_call_end(&c);
    dc_http_free(s.http);
    dc_loop_free(s.loop);
    t_server_stop(server);
    return r;
}

TEST(number_of_retries_is_limited)
{
    static const struct {
        struct t_reply reply;
        size_t requests;
    } rows[] = {
        {{.status = 503}, 1 + MAX_TRIES},
        {{.status = 429}, 1 + MAX_TRIES},
        {{.status = 429, .headers = "Retry-After: 61\r\n"}, 1},
        {{.status = 404}, 1},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct result r = run_call(&rows[i].reply, 1, NULL);

        assert_int_equal(r.requests, rows[i].requests);
        assert_int_equal(dc_err_http_status(&r.err), rows[i].reply.status);
    }
}

TEST(retry_after_is_obeyed)
{
    const struct t_reply script[] = {{.status = 429, .headers = "Retry-After: 1\r\n"},
                                     {.body = "ok", .len = 2}};
    const struct result r = run_call(script, DC_LEN(script), NULL);

    assert_int_equal(r.err.kind, DC_OK);
    assert_int_equal(r.requests, 2);
    assert_true(r.took_ms >= 1000);
}

static int keep_bytes(struct dc_call_range *r, const void *data, size_t len, struct dc_err *err)
{
    (void)err;
    assert_true(r->at + len <= SIZE);
    memcpy(got + r->at, data, len);
    return 0;
}

#define FILE_AS(tag) .body = file, .len = SIZE, .etag = "\"" tag "\""

TEST(a_range_resumes_and_each_byte_comes_once)
{
    static const struct {
        const char *name;
        struct t_reply second;
        uint64_t end, reaches;
        enum dc_err_kind kind;
    } rows[] = {
        {"a closed range", {FILE_AS("a")}, 90000, 90000, DC_OK},
        {"an open range", {FILE_AS("a")}, UINT64_MAX, SIZE, DC_OK},
        {"a range beyond the end", {FILE_AS("a")}, SIZE + 1, SIZE, DC_OK},
        {"the server ignores the range",
         {FILE_AS("a"), .ignore_range = true},
         90000,
         90000,
         DC_OK},
        {"the server sends large parts",
         {FILE_AS("a"), .part_max = 30000},
         UINT64_MAX,
         SIZE,
         DC_OK},
        {"the server sends tiny parts",
         {FILE_AS("a"), .part_max = 10},
         UINT64_MAX,
         20030,
         DC_REMOTE},
        {"the server sends another range",
         {FILE_AS("a"), .wrong_range = 1},
         90000,
         20000,
         DC_UNSUPPORTED},
        {"the file has changed", {FILE_AS("b")}, 90000, 20000, DC_CHANGED},
        {"the range cannot be satisfied", {.status = 416}, UINT64_MAX, 20000, DC_OK},
    };

    for (size_t i = 0; i < SIZE; i++)
        file[i] = (char)(i * i >> 7);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply script[] = {{FILE_AS("a"), .cut = true, .cut_after = 19000},
                                         rows[i].second};
        struct dc_call_range range = {.at = 1000, .end = rows[i].end, .take = keep_bytes};

        print_message("%s\n", rows[i].name);
        memset(got, 0, sizeof got);
        assert_int_equal(run_call(script, DC_LEN(script), &range).err.kind, rows[i].kind);
        assert_int_equal(range.at, rows[i].reaches);
        assert_int_equal(range.total, SIZE);
        assert_memory_equal(got + 1000, file + 1000, range.at - 1000);
    }
}

static int refuse_bytes(struct dc_call_range *r, const void *data, size_t len,
                        struct dc_err *err)
{
    (void)r;
    (void)data;
    return dc_fail(err, DC_REMOTE, 0, "%zu bytes are refused", len);
}

TEST(a_failure_of_the_taker_is_not_tried_again)
{
    const struct t_reply whole = {FILE_AS("a")};
    struct dc_call_range range = {.end = SIZE, .take = refuse_bytes};
    const struct result r = run_call(&whole, 1, &range);

    assert_int_equal(r.err.kind, DC_REMOTE);
    assert_int_equal(r.requests, 1);
    assert_int_equal(range.at, 0);
}

static int keep_zeros(struct dc_call_range *r, uint64_t len, struct dc_err *err)
{
    (void)err;
    assert_true(r->at + len <= SIZE);
    memset(got + r->at, 0, len);
    return 0;
}

#define EXTENTS(first, text)                                                                \
    {                                                                                       \
        .status = 206,                                                                      \
        .headers =                                                                          \
            "Content-Type: " DC_EXTENTS_TYPE "\r\nContent-Range: bytes " first "-9/10\r\n", \
        .body = (text), .len = sizeof(text) - 1, .ignore_range = true                       \
    }
#define NUMBER(byte)            "\0\0\0\0\0\0\0" byte
#define RECORD(off, zeros, len) NUMBER(off) NUMBER(zeros) NUMBER(len)

TEST(truncated_extents_resume_and_excess_ones_are_refused)
{
    const struct t_reply truncated[] = {
        EXTENTS("0", RECORD("\0", "\3", "\2") "x"),
        EXTENTS("4", RECORD("\4", "\0", "\1") "y" RECORD("\5", "\5", "\0"))};
    const struct t_reply excess = EXTENTS("0", RECORD("\0", "\13", "\0"));
    const struct dc_call_range whole = {
        .end = UINT64_MAX, .take = keep_bytes, .take_zeros = keep_zeros};
    struct dc_call_range range = whole;

    memset(got, '?', 11);
    assert_int_equal(run_call(truncated, 2, &range).err.kind, DC_OK);
    assert_memory_equal(got, "\0\0\0xy\0\0\0\0\0?", 11);
    range = whole;
    assert_int_equal(run_call(&excess, 1, &range).err.kind, DC_BAD_INPUT);
    assert_int_equal(range.at, 0);
}

/* Registries keep the state of an upload in its URL. */
TEST(a_long_location_is_complete)
{
    char location[10000];
    const struct t_reply reply = {.status = 202, .headers = location};

    (void)snprintf(location, sizeof location, "Location: /%09000d\r\n", 1);
    assert_int_equal(run_call(&reply, 1, NULL).location_len, 9001);
}
