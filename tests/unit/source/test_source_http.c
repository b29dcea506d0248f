// SPDX-License-Identifier: Apache-2.0
/*
 * unit/source/test_source_http.c - kept buffers, ranges, and servers that break their promises.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "net/http.h"
#include "unit/source/source_fixture.h"

enum { BYTES = 300001 };
#define V1    "\"v1\""
#define V2    "\"v2\""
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

/*
 * The head is read into lent buffers, and the rest into kept ones, which are all full except
 * the last.
 */
TEST(kept_buffers_are_filled)
{
    static const struct t_reply replies[] = {
        {WHOLE},
        {WHOLE, .fragment = 997},
        {WHOLE, .chunked = true},
        {WHOLE, .no_length = true},
        {WHOLE, .etag = V1, .cut = true, .cut_after = 170000}, /* goes on, from where it was */
    };
    static const unsigned keeps[] = {0, 1, 2, T_BUFFERS - 1};

    for (size_t i = 0; i < DC_LEN(replies) * DC_LEN(keeps); i++) {
        struct t_server *s = t_server_start(&replies[i / DC_LEN(keeps)], 1);
        struct t_pull t;

        begin(&t, s);
        t.options.max_kept_buffers = keeps[i % DC_LEN(keeps)];
        t_pull_open(&t);
        assert_int_equal(t.src->st.keeps, t.options.max_kept_buffers);
        for (int looks = 0; looks < 3; looks++) {
            t.cap = 500;
            assert_int_equal(t_pull_one(&t), DC_PULL_SPAN);
            t.cap = T_CAP;
        }
        assert_int_equal(t.bytes, 1500);
        t.keep = true;
        t.shorts = 0;
        t_pull_all(&t, DC_OK);
        same(&t, 0, BYTES);
        if (t.options.max_kept_buffers > 0) {
            assert_int_equal(t.shorts, 1);
            assert_int_equal(t.spans, 3 + (BYTES - 1500) / T_CAP + 1);
        }
        assert_int_equal(t.src->pulled, BYTES);
        t_pull_close(&t);
        t_server_stop(s);
    }
}

/* A decoder keeps no buffers, and gets larger pieces once the download has run for a while. */
TEST(consumer_without_kept_buffers_gets_full_spans)
{
    static const struct t_reply reply = {WHOLE};
    struct t_server *s = t_server_start(&reply, 1);
    struct t_pull t;

    for (unsigned keeps = 0; keeps < 4; keeps += 3) {
        begin(&t, s);
        t.options.max_kept_buffers = keeps;
        t.cap = 100000; /* larger than the ring that is used for the head */
        t.borrowed[0] = t.all[0] = realloc(t.all[0], t.cap);
        t_pull_open(&t);
        t_pull_all(&t, DC_OK);
        same(&t, 0, BYTES);
        /* Whole buffers, but for the last and those of the first 64 KiB. */
        assert_true(t.shorts <= (keeps ? 3 : 1));
        t_pull_close(&t);
    }
    t_server_stop(s);
}

/* All ranges use one connection, because each is read to its end. */
TEST(consecutive_ranges_share_one_connection)
{
    static const struct t_reply reply = {WHOLE, .etag = V1};
    static const struct {
        uint64_t off, len, want;
        const char *range;
    } rows[] = {
        {100000, 50000, 50000, "Range: bytes=100000-149999\r\n"},
        {7, 1, 1, "Range: bytes=7-7\r\n"},
        {0, T_CAP, T_CAP, "Range: bytes=0-39999\r\n"},
        {BYTES - 5, 100, 5, "Range: bytes=299996-300000\r\n"},
        {BYTES - 5, UINT64_MAX, 5, "Range: bytes=299996-\r\n"},
        {BYTES - 1, UINT64_MAX - 3, 1, "Range: bytes=300000-\r\n"},
        {0, UINT64_MAX, BYTES, NULL},
    };

    for (size_t keeps = 0; keeps < 4; keeps++) {
        struct t_server *s = t_server_start(&reply, 1);
        struct t_pull t;

        begin(&t, s);
        t.options.max_kept_buffers = (unsigned)keeps;
        t.keep = true;
        t_pull_open(&t);
        for (size_t i = 0; i < DC_LEN(rows); i++) {
            t_pull_seek(&t, rows[i].off, rows[i].len);
            t_pull_all(&t, DC_OK);
            same(&t, rows[i].off, rows[i].want);
            assert_true(t.src->has_info && t.src->info.seekable);
            assert_int_equal(t.src->info.served_bytes, BYTES);
            const char *asked = t_server_request(s, i);
            if (rows[i].range)
                assert_non_null(strstr(asked, rows[i].range));
            else
                assert_null(strstr(asked, "Range"));
            assert_int_equal(!!strstr(asked, "If-Range: " V1 "\r\n"), i > 0 && rows[i].range);
            assert_memory_equal(asked, "GET ", 4); /* never HEAD: some servers refuse it */
        }
        assert_int_equal(t_server_requests(s), DC_LEN(rows)); /* the first GET was never sent */
        assert_int_equal(t_server_connections(s), 1);
        t_pull_seek(&t, BYTES, 5);
        t_pull_all(&t, DC_OK); /* nothing, and nobody is asked */
        assert_int_equal(t.bytes, 0);
        assert_int_equal(t_server_requests(s), DC_LEN(rows));
        assert_int_equal(dc_stage_seek(&t.src->st, BYTES + 1, 1, &t.err), -1);
        assert_int_equal(t.err.kind, DC_BAD_INPUT);
        t_pull_close(&t);
        t_server_stop(s);
    }
}

/* The data of the old range is discarded. */
TEST(a_seek_may_come_at_any_time)
{
    static const struct t_reply reply = {WHOLE, .last_modified = DATE, .date = LATER};
    struct t_server *s = t_server_start(&reply, 1);
    struct t_pull t;

    begin(&t, s);
    t.options.max_kept_buffers = 3;
    t_pull_open(&t);
    t.cap = 512;
    assert_int_equal(t_pull_one(&t), DC_PULL_SPAN);
    t.cap = T_CAP;
    for (uint64_t off = 0; off < BYTES; off += 70001) {
        t.keep = off % 2;
        t_pull_seek(&t, off, UINT64_MAX);
        assert_int_equal(t_pull_one(&t), DC_PULL_SPAN);
        assert_memory_equal(t.out + off, body + off, t.bytes);
        assert_int_equal(off > 0, strstr(t_server_request(s, t_server_requests(s) - 1),
                                         "If-Range: " DATE) != NULL);
    }
    t_pull_close(&t);
    t_server_stop(s);
}

/* The first response promises range support, but later ones break that promise. */
TEST(windows_that_are_not_served)
{
    static const char multipart[] = "Content-Type: multipart/byteranges; boundary=x\r\n";
    static const struct {
        const char *about;
        struct t_reply reply;
        enum dc_err_kind want;
        const char *says;
    } rows[] = {
        {"the whole", {WHOLE, .etag = V1, .ignore_range = true}, DC_UNSUPPORTED, "not honour"},
        {"another", {WHOLE, .etag = V2, .ignore_range = true}, DC_CHANGED, V2},
        {"a part of another", {WHOLE, .etag = V2, .deaf = true}, DC_CHANGED, V2},
        {"untagged", {WHOLE, .deaf = true}, DC_CHANGED, "without an ETag or date"},
        {"a longer file", {WHOLE, .etag = V1, .wrong_total = 1}, DC_CHANGED, "300002"},
        {"another part", {WHOLE, .etag = V1, .wrong_range = 1}, DC_REMOTE, "a different range"},
        {"more of it", {WHOLE, .etag = V1, .more_length = 1}, DC_REMOTE, "a different range"},
        {"many parts",
         {.status = 206, .headers = multipart, .body = "--x", .len = 3, .etag = V1},
         DC_REMOTE,
         "without a valid Content-Range"},
        {"no such range",
         {.status = 416, .headers = "Content-Range: bytes */300001\r\n", .body = ""},
         DC_UNSUPPORTED,
         "not honour"},
        {"shorter now",
         {.status = 416, .headers = "Content-Range: bytes */5\r\n", .body = ""},
         DC_CHANGED,
         "and has 5"},
        {"gone", {.status = 404, .body = ""}, DC_NOT_FOUND, "404 (not found)"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply script[] = {{WHOLE, .etag = V1}, rows[i].reply};
        struct t_server *s = t_server_start(script, 2);
        struct t_pull t;

        begin(&t, s);
        t.options.max_tries = 1;
        t_pull_open(&t);
        assert_int_equal(t_pull_one(&t), DC_PULL_SPAN);
        t_pull_seek(&t, 1000, 50000);
        t_pull_all(&t, rows[i].want);
        if (!strstr(t.err.msg, rows[i].says))
            fail_msg("%s: %s", rows[i].about, t.err.msg);
        assert_int_equal(t.bytes, 0);
        t_pull_close(&t);
        t_server_stop(s);
    }
}

/* The first response shows that seeking is impossible. Reading from the start always works. */
TEST(without_ranges_there_is_no_seek)
{
    static const struct t_reply replies[] = {
        {WHOLE, .etag = V1, .ignore_range = true},
        {WHOLE, .etag = "W/\"weak\""},
        {WHOLE, .last_modified = DATE, .date = DATE},
    };

    for (size_t i = 0; i < DC_LEN(replies); i++) {
        struct t_server *s = t_server_start(&replies[i], 1);
        struct t_pull t;

        begin(&t, s);
        t_pull_open(&t);
        assert_int_equal(t_pull_one(&t), DC_PULL_SPAN);
        assert_false(t.src->info.seekable);
        assert_int_equal(dc_stage_seek(&t.src->st, 5, 5, &t.err), -1);
        assert_int_equal(t.err.kind, DC_UNSUPPORTED);
        dc_err_clear(&t.err);
        t_pull_seek(&t, 0, 50000);
        t_pull_all(&t, DC_OK);
        same(&t, 0, 50000);
        t_pull_close(&t);
        t_server_stop(s);
    }
}

TEST(a_broken_range_resumes)
{
    static const struct t_reply script[] = {
        {WHOLE, .etag = V1, .cut = true, .cut_after = 30000},
        {.status = 503, .headers = "Retry-After: 0\r\n", .body = "x", .len = 1},
        {WHOLE, .etag = V1, .part_max = 20000},
        {WHOLE, .etag = V1},
    };
    struct t_server *s = t_server_start(script, DC_LEN(script));
    struct t_pull t;

    begin(&t, s);
    t.options.max_kept_buffers = 2;
    t.options.validator = V1;
    t.keep = true;
    t_pull_open(&t);
    t_pull_seek(&t, 100000, 90000);
    t_pull_all(&t, DC_OK);
    same(&t, 100000, 90000);
    assert_int_equal(t.shorts, 1); /* the breaks are not seen in the buffers */
    assert_int_equal(t.src->retries, 3);
    assert_non_null(strstr(t_server_request(s, 0), "If-Range: " V1));
    assert_non_null(strstr(t_server_request(s, 1), "Range: bytes=130000-189999\r\n"));
    assert_non_null(strstr(t_server_request(s, 3), "Range: bytes=150000-189999\r\n"));
    t_pull_close(&t);
    t_server_stop(s);
}

/* Each connection delivers a little data, which is slow but no reason to give up. */
TEST(progress_is_no_failure)
{
    static const struct t_reply reply = {WHOLE, .etag = V1, .cut = true, .cut_after = 20000};
    struct t_server *s = t_server_start(&reply, 1);
    struct t_pull t;

    begin(&t, s);
    t.options.max_tries = 2;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    same(&t, 0, BYTES);
    assert_int_equal(t.src->retries, BYTES / 20000);
    t_pull_close(&t);
    t_server_stop(s);
}

/* Received bytes count as progress before they fill a buffer, which takes minutes at 1 kB/s. */
TEST(buffered_bytes_count_as_progress)
{
    static const struct t_reply reply = {WHOLE, .stall = true, .stall_after = 3000};
    struct t_server *s = t_server_start(&reply, 1);
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
    struct dc_err err = {0};
    struct t_pull t;

    begin(&t, s);
    t.options.max_kept_buffers = 2;
    t.keep = true;
    t_pull_open(&t);
    while (t.src->buffered < 3000 && dc_clock_ns() < until)
        assert_int_equal(dc_loop_step(t.loop, 100, &err), 0);
    assert_int_equal(t.src->buffered, 3000);
    assert_int_equal(t.src->pulled, 0);
    t_pull_close(&t);
    t_server_stop(s);
}

/* All data has arrived except the final chunk marker. A 416 then confirms the end. */
TEST(the_end_of_a_body_without_length)
{
    static const struct {
        const char *name;
        const char *range;
        enum dc_err_kind want;
    } rows[] = {
        {"the size equals the bytes received", "Content-Range: bytes */300001\r\n", DC_OK},
        {"another size", "Content-Range: bytes */300000\r\n", DC_CHANGED},
        {"no size", "", DC_CHANGED},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply script[] = {
            {WHOLE, .etag = V1, .chunked = true, .cut = true, .cut_after = BYTES},
            {.status = 416,
             .headers = rows[i].range,
             .body = "range not satisfiable",
             .len = 13}};
        struct t_server *s = t_server_start(script, 2);
        struct t_pull t;

        print_message("%s\n", rows[i].name);
        begin(&t, s);
        t.options.max_kept_buffers = 2;
        t.keep = true;
        t_pull_open(&t);
        t_pull_all(&t, rows[i].want);
        if (rows[i].want == DC_OK)
            same(&t, 0, BYTES);
        assert_non_null(strstr(t_server_request(s, 1), "Range: bytes=300001-\r\n"));
        t_pull_close(&t);
        t_server_stop(s);
    }
}

TEST(two_sources_can_share_connections)
{
    static const struct t_reply reply = {WHOLE, .etag = V1};
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_http *http = NULL;
    struct t_pull a, b;

    begin(&a, s);
    begin(&b, s);
    dc_loop_free(b.loop);
    b.loop = a.loop;
    assert_int_equal(dc_http_new(a.loop, &http, &a.err), 0);
    a.options.http = b.options.http = http;
    a.options.max_kept_buffers = b.options.max_kept_buffers = 2;
    a.keep = b.keep = true;
    t_pull_open(&a);
    t_pull_open(&b);
    t_pull_seek(&a, 0, 100000);
    t_pull_seek(&b, 100000, UINT64_MAX);
    assert_int_equal(t_pull_one(&b), DC_PULL_SPAN);
    t_pull_all(&a, DC_OK);
    same(&a, 0, 100000);
    dc_stage_close(&b.src->st);
    b.src = NULL;
    t_pull_seek(&a, 100000, 100000);
    t_pull_all(&a, DC_OK);
    same(&a, 100000, 100000);
    assert_int_equal(t_server_connections(s), 2);
    dc_stage_close(&a.src->st);
    a.src = NULL;
    dc_http_free(http);
    b.loop = NULL;
    t_pull_close(&b);
    t_pull_close(&a);
    t_server_stop(s);
}

TEST(address_rules_and_rate_limit_come_from_the_spec)
{
    static const struct t_reply reply = {.body = body, .len = 60000};
    const char *const deny[] = {"127.0.0.0/8", NULL}, *const bad[] = {"everything", NULL};
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_source *none = NULL;
    struct t_pull t;

    begin(&t, s);
    t.spec.bytes_per_s = 200000;
    t_pull_open(&t);
    uint64_t start = dc_clock_ns();
    t_pull_all(&t, DC_OK);
    assert_true(dc_clock_ns() - start > 150 * DC_NS_PER_MS);
    t_pull_close(&t);
    begin(&t, s);
    t.spec.deny = deny;
    t_pull_open(&t);
    t_pull_all(&t, DC_DENIED);
    assert_int_equal(t.src->retries, 0);
    t_pull_close(&t);
    begin(&t, s);
    t.spec.allow = bad;
    assert_int_equal(
        dc_source_open(t.loop, &t.spec, &t.options, (struct dc_waker){0}, &none, &t.err), -1);
    assert_int_equal(t.err.kind, DC_BAD_INPUT);
    t_pull_close(&t);
    t_server_stop(s);
}

int main(void)
{
    return t_run_tests(body_make, NULL);
}
