// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_source_faults.c - no memory, and servers that fall silent. */
#include <string.h>

#include "base/num.h"
#include "lib/fault.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "unit/source/source_fixture.h"

enum { BYTES = 200001 };
#define V1 "\"v1\""

static char body[BYTES];

static int body_make(void **state)
{
    (void)state;
    for (size_t i = 0; i < BYTES; i++)
        body[i] = (char)(i * 31 + i / 251);
    return 0;
}

/* Open, read a little, seek, read to the end: -1 and t->err when something has failed. */
static int read_all(struct t_pull *t, bool seeks)
{
    const struct dc_waker waker = {t_pull_wake, t};
    enum dc_pull got;

    if (dc_source_open(t->loop, &t->spec, &t->options, waker, &t->src, &t->err) != 0)
        return -1;
    if (t_pull_one(t) == DC_PULL_FAIL)
        return -1;
    if (seeks && dc_stage_seek(&t->src->st, 50000, 100000, &t->err) != 0)
        return -1;
    t_pull_take_back(t);
    do
        got = t_pull_one(t);
    while (got == DC_PULL_SPAN);
    return got == DC_PULL_END ? 0 : -1;
}

TEST(every_failed_allocation_is_handled)
{
    static const struct t_reply reply = {
        .body = body, .len = BYTES, .etag = V1, .cut = true, .cut_after = 90000};
    const struct {
        struct dc_source_spec spec;
        bool seeks;
    } rows[] = {
        {{.kind = DC_SOURCE_HTTP,
          .user = "u",
          .password = "p",
          .headers = (const char *const[]){"A: b", NULL},
          .allow = (const char *const[]){"127.0.0.1", NULL},
          .deny = (const char *const[]){"127.0.0.0/8", "::/0", NULL}},
         true},
        {{.kind = DC_SOURCE_BLANK, .blank_bytes = BYTES}, true},
        {{.kind = DC_SOURCE_STREAM}, false},
    };
    struct t_server *s = t_server_start(&reply, 1);

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        bool fired = true;

        for (long nth = 0; fired; nth++) {
            struct t_pull t;

            assert_true(nth < 1000);
            t_pull_init(&t, BYTES);
            t.spec = rows[i].spec;
            t.spec.url = t_server_url(s, "/x");
            t.spec.fd = t.empty;
            t.options.max_kept_buffers = 2;
            t.keep = true;
            t_fault_arm(nth);
            int rc = read_all(&t, rows[i].seeks);
            fired = t_fault_disarm();
            assert_int_equal(rc != 0, t.err.kind != DC_OK);
            if (rc != 0)
                assert_true(fired && t.err.kind == DC_NO_MEMORY);
            else if (rows[i].spec.kind == DC_SOURCE_HTTP)
                assert_memory_equal(t.out + 50000, body + 50000, 100000);
            t_pull_close(&t);
        }
    }
    t_server_stop(s);
}

/* Silence in the middle of a buffer: what is in it stays, and the rest is asked for again. */
TEST(a_silent_server_is_asked_again)
{
    static const struct t_reply script[] = {
        {.body = body, .len = BYTES, .etag = V1, .stall = true, .stall_after = 70000},
        {.body = body, .len = BYTES, .etag = V1}};
    struct t_server *s = t_server_start(script, 2);
    struct t_pull t;

    t_pull_init(&t, BYTES);
    t.spec = (struct dc_source_spec){.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x")};
    t.options.max_kept_buffers = 3;
    t.options.stall_timeout_s = 1;
    t.keep = true;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    assert_int_equal(t.bytes, BYTES);
    assert_memory_equal(t.out, body, BYTES);
    assert_int_equal(t.shorts, 1);
    assert_int_equal(t.src->retries, 1);
    assert_non_null(strstr(t_server_request(s, 1), "Range: bytes=70000-\r\n"));
    t_pull_close(&t);
    t_server_stop(s);
}

/* Forbidden redirect targets, and too many redirects. */
TEST(redirects_that_are_not_followed)
{
    static const struct {
        const char *location;
        enum dc_err_kind want;
        const char *says;
    } rows[] = {
        {"Location: file:///etc/passwd\r\n", DC_BAD_INPUT, "file://"},
        {"Location: ftp://127.0.0.1/x\r\n", DC_BAD_INPUT, "ftp://"},
        {"Location: gopher://127.0.0.1/x\r\n", DC_BAD_INPUT, "gopher://"},
        {"Location: data:text/plain,x\r\n", DC_REMOTE, "an invalid URL"},
        {"Location: //\r\n", DC_REMOTE, "an invalid URL"},
        {"Location: http://127.0.0.1:99999/\r\n", DC_REMOTE, "an invalid URL"},
        {"Location: /round\r\n", DC_REMOTE, "still redirects after 10"},
        {"", DC_BAD_INPUT, "answers 302, expected 200"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply reply = {.status = 302, .headers = rows[i].location, .body = ""};
        struct t_server *s = t_server_start(&reply, 1);
        struct t_pull t;

        t_pull_init(&t, BYTES);
        t.spec = (struct dc_source_spec){.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x")};
        t.options.max_tries = 0;
        t_pull_open(&t);
        t_pull_all(&t, rows[i].want);
        if (!strstr(t.err.msg, rows[i].says))
            fail_msg("%s: %s", rows[i].location, t.err.msg);
        t_pull_close(&t);
        t_server_stop(s);
    }
}

int main(void)
{
    return t_run_tests(body_make, NULL);
}
