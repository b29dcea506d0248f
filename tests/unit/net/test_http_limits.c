// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_http_limits.c - addresses that may not be reached, and a limit shared by requests. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/source.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "net/http.h"

struct fetch {
    struct dc_http_req *req;
    struct dc_err err;
    size_t len;
    int status;
    bool done;
};

struct client {
    struct dc_loop *loop;
    struct dc_http *http;
    struct dc_err err;
};

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct fetch *f = arg;

    (void)data;
    f->len += len;
    return DC_HTTP_TAKEN;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct fetch *f = arg;

    f->status = status;
    f->err = *err;
    f->done = true;
}

static int client_open(void **state)
{
    struct client *c = calloc(1, sizeof *c);

    assert_int_equal(dc_loop_new(&c->loop, &c->err), 0);
    assert_int_equal(dc_http_new(c->loop, &c->http, &c->err), 0);
    *state = c;
    return 0;
}

static int client_close(void **state)
{
    struct client *c = *state;

    dc_http_free(c->http);
    dc_loop_free(c->loop);
    free(c);
    return 0;
}

static void fetch_start(struct client *c, const char *url, struct fetch *f)
{
    const struct dc_http_events ev = {.body = on_body, .done = on_done, .arg = f};
    const struct dc_http_spec spec = {.url = url,
                                      .bearer = "for-the-server",
                                      .max_redirects = 3,
                                      .large_body = true,
                                      .stall_timeout_s = 1,
                                      .use_proxy_env = true};

    *f = (struct fetch){0};
    assert_int_equal(dc_http_start(c->http, &spec, &ev, &f->req, &c->err), 0);
}

static void fetch_wait(struct client *c, const struct fetch *f)
{
    uint64_t end = dc_clock_ns() + 60 * DC_NS_PER_S;

    while (!f->done && dc_clock_ns() < end)
        assert_int_equal(dc_loop_step(c->loop, 1000, &c->err), 0);
    assert_true(f->done);
}

static void rules(struct client *c, const char *allow, const char *deny)
{
    const char *const a[] = {allow, NULL}, *const d[] = {deny, NULL};

    if (dc_http_restrict_addresses(c->http, &(struct dc_source_spec){.allow = a, .deny = d},
                                   &c->err) != 0)
        fail_msg("%s", c->err.msg);
}

/* Returns the server's URL with `host` in place of 127.0.0.1. */
static const char *named(struct t_server *s, const char *host, char url[128])
{
    snprintf(url, 128, "http://%s%s", host, t_server_url(s, "/x") + strlen("http://127.0.0.1"));
    return url;
}

TEST(denied_addresses_are_refused)
{
    static const struct {
        const char *host, *allow, *deny, *says; /* says NULL: served */
    } rows[] = {
        {"127.0.0.1", NULL, "127.0.0.0/8", "127.0.0.1, which is refused (127.0.0.0/8)"},
        {"127.0.0.1", "127.0.0.1", "127.0.0.0/8", NULL},
        {"127.0.0.1", NULL, "10.0.0.0/8", NULL},
        {"127.1", NULL, "127.0.0.0/8", "127.0.0.0/8"},
        {"0x7f000001", NULL, "127.0.0.0/8", "127.0.0.0/8"},
        {"0.0.0.0", NULL, "127.0.0.0/8", "address 0.0.0.0"},
        {"[::ffff:127.0.0.1]", NULL, "127.0.0.0/8", "127.0.0.0/8"},
        {"localhost", "::1", "127.0.0.0/8", NULL}, /* REMOTE or DENIED: see below */
        {"localhost", NULL, "::1", NULL},
    };
    static const struct t_reply reply = {.body = "hello", .len = 5};
    struct t_server *s = t_server_start(&reply, 1);

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct client *c;
        struct fetch f;
        char url[128];
        size_t before = t_server_connections(s);

        client_open((void **)&c);
        rules(c, rows[i].allow, rows[i].deny);
        fetch_start(c, named(s, rows[i].host, url), &f);
        fetch_wait(c, &f);
        bool refused = rows[i].says || (rows[i].allow && rows[i].allow[0] == ':');
        if ((f.err.kind == DC_OK) == refused)
            fail_msg("row %zu: %s", i, f.err.msg);
        /* A refused address gets no connection. */
        assert_int_equal(t_server_connections(s), before + !refused);
        if (rows[i].says) {
            assert_int_equal(f.err.kind, DC_DENIED);
            assert_non_null(strstr(f.err.msg, rows[i].says));
            assert_non_null(strstr(f.err.msg, "allow the address with --allow-address"));
        }
        client_close((void **)&c);
    }
    t_server_stop(s);
}

TEST_WITH(redirects_are_checked_against_the_address_policy, client_open, client_close)
{
    static const struct t_reply second[] = {{.body = "secret", .len = 6}};
    struct t_server *b = t_server_start(second, 1);
    char url[128], to_b[160];
    const struct t_reply first[] = {{.status = 302, .headers = to_b}};
    struct t_server *a = t_server_start(first, 1);
    struct client *c = *state;
    struct fetch f;

    snprintf(to_b, sizeof to_b, "Location: %s\r\n", named(b, "127.0.0.2", url));
    rules(c, "127.0.0.1", "127.0.0.0/8");
    fetch_start(c, t_server_url(a, "/x"), &f);
    fetch_wait(c, &f);
    assert_int_equal(f.err.kind, DC_DENIED);
    assert_non_null(strstr(f.err.msg, "127.0.0.2"));
    assert_int_equal(t_server_requests(b), 0);
    assert_int_equal(f.len, 0);
    t_server_stop(a);
    t_server_stop(b);
}

/* Open connections are not checked again, so the lists of the first request stay in force. */
TEST_WITH(lists_do_not_change, client_open, client_close)
{
    static const struct t_reply reply = {.body = "hello", .len = 5};
    const char *const deny[] = {"10.0.0.0/8", NULL}, *const other[] = {"127.0.0.0/8", NULL};
    struct t_server *s = t_server_start(&reply, 1);
    struct client *c = *state;
    struct fetch f;

    rules(c, NULL, "192.0.2.0/24");
    rules(c, NULL, "10.0.0.0/8");
    for (int i = 0; i < 2; i++) {
        fetch_start(c, t_server_url(s, "/x"), &f);
        fetch_wait(c, &f);
        assert_int_equal(f.err.kind, DC_OK);
        assert_int_equal(dc_http_restrict_addresses(
                             c->http, &(struct dc_source_spec){.deny = deny}, &c->err),
                         0);
        assert_int_equal(dc_http_restrict_addresses(
                             c->http, &(struct dc_source_spec){.deny = other}, &c->err),
                         -1);
        assert_int_equal(c->err.kind, DC_BAD_INPUT);
        dc_err_clear(&c->err);
    }
    assert_int_equal(t_server_connections(s), 1);
    t_server_stop(s);
}

/*
 * The proxy itself may be at a denied address, and may resolve names that we cannot. It is not
 * asked for hosts with a denied address.
 */
TEST(rules_hold_through_proxies)
{
    static const struct {
        const char *url, *except, *says; /* says NULL: the proxy answers */
    } rows[] = {
        {"http://name.invalid/x", NULL, NULL},
        {"http://192.0.2.1/x", NULL, NULL},
        {"http://127.0.0.9:1/x", NULL, "127.0.0.9, which is refused (127.0.0.0/8)"},
        {"http://127.1:1/x", NULL, "127.0.0.1, which is refused (127.0.0.0/8)"},
        {"http://localhost:1/x", NULL, "127.0.0.1, which is refused (127.0.0.0/8)"},
        {"http://127.0.0.9:1/x", "127.0.0.9", "127.0.0.9, which is refused (127.0.0.0/8)"},
    };
    static const struct t_reply reply = {.body = "hello", .len = 5};
    struct t_server *proxy = t_server_start(&reply, 1);

    setenv("http_proxy", t_server_url(proxy, ""), 1);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct client *c;
        struct fetch f;
        size_t before = t_server_requests(proxy);

        if (rows[i].except)
            setenv("no_proxy", rows[i].except, 1);
        client_open((void **)&c);
        rules(c, NULL, "127.0.0.0/8");
        for (size_t twice = 0; twice < 2; twice++) { /* the second one is not looked up again */
            fetch_start(c, rows[i].url, &f);
            fetch_wait(c, &f);
            if ((f.err.kind == DC_OK) != !rows[i].says)
                fail_msg("row %zu: %s", i, f.err.msg);
            if (rows[i].says) {
                assert_int_equal(f.err.kind, DC_DENIED);
                assert_non_null(strstr(f.err.msg, rows[i].says));
            }
        }
        assert_int_equal(t_server_requests(proxy), before + (rows[i].says ? 0 : 2));
        client_close((void **)&c);
    }
    unsetenv("http_proxy");
    unsetenv("no_proxy");
    t_server_stop(proxy);
}

TEST_WITH(redirects_also_go_through_the_proxy, client_open, client_close)
{
    static const struct t_reply replies[] = {
        {.status = 302, .headers = "Location: http://127.0.0.9:1/secret\r\n"},
        {.status = 302, .headers = "Location: http://other.invalid/y\r\n"},
        {.body = "hello", .len = 5}};
    struct t_server *proxy = t_server_start(replies, 3);
    struct client *c = *state;
    struct fetch f;

    setenv("http_proxy", t_server_url(proxy, ""), 1);
    rules(c, NULL, "127.0.0.0/8");
    fetch_start(c, "http://name.invalid/x", &f);
    fetch_wait(c, &f);
    assert_int_equal(f.err.kind, DC_DENIED);
    assert_int_equal(t_server_requests(proxy), 1);
    fetch_start(c, "http://name.invalid/x", &f);
    fetch_wait(c, &f);
    unsetenv("http_proxy");
    assert_int_equal(f.err.kind, DC_OK);
    assert_int_equal(t_server_requests(proxy), 3);
    assert_non_null(strstr(t_server_request(proxy, 2), "GET http://other.invalid/y "));
    t_server_stop(proxy);
}

TEST(proxy_errors_name_the_proxy_but_not_its_password)
{
    static const struct {
        const char *url;
        struct t_reply reply;
        enum dc_err_kind kind;
        const char *says;
    } rows[] = {
        {"https://name.invalid/x", {.status = 407}, DC_DENIED, "password in https_proxy"},
        {"http://name.invalid/x", {.status = 407}, DC_DENIED, "password in http_proxy"},
        {"https://name.invalid/x", {.status = 403}, DC_DENIED, "answers 403"},
        {"https://name.invalid/x", {.status = 502}, DC_REMOTE, "answers 502"},
        {"http://name.invalid/x", {.silent = true}, DC_REMOTE, "name.invalid"},
    };
    char proxy[128];

    for (size_t i = 0; i <= DC_LEN(rows); i++) {
        bool dead = i == DC_LEN(rows);
        struct t_server *s = t_server_start(&rows[dead ? 0 : i].reply, 1);
        struct client *c;
        struct fetch f;

        snprintf(proxy, sizeof proxy, "http://someone:secret%%21@%s",
                 t_server_url(s, "") + strlen("http://"));
        if (dead)
            t_server_stop(s);
        setenv("all_proxy", proxy, 1);
        client_open((void **)&c);
        fetch_start(c, dead ? "http://name.invalid/x" : rows[i].url, &f);
        fetch_wait(c, &f);
        assert_int_equal(f.err.kind, dead ? DC_REMOTE : rows[i].kind);
        assert_non_null(strstr(f.err.msg, dead ? "cannot be reached" : rows[i].says));
        assert_null(strstr(f.err.msg, "secret"));
        if (!dead) /* someone:secret! */
            assert_non_null(strstr(t_server_request(s, 0),
                                   "Proxy-Authorization: Basic c29tZW9uZTpzZWNyZXQh"));
        /* The proxy does not get the server's headers. */
        if (!dead && strncmp(rows[i].url, "https", 5) == 0)
            assert_null(strstr(t_server_request(s, 0), "for-the-server"));
        client_close((void **)&c);
        if (!dead)
            t_server_stop(s);
    }
    unsetenv("all_proxy");
}

static bool all_begun(const struct fetch f[3])
{
    return f[0].len > 0 && f[1].len > 0 && f[2].len > 0;
}

/* Three requests share the limit equally, and waiting does not count as a stall. */
TEST_WITH(concurrent_requests_share_the_rate_limit, client_open, client_close)
{
    static char big[400000];
    static const struct t_reply reply = {.body = big, .len = sizeof big};
    struct t_server *s = t_server_start(&reply, 1);
    struct client *c = *state;
    struct fetch f[3];
    size_t before[3], least = sizeof big, most = 0;
    uint64_t begin = dc_clock_ns(), all = 0;

    dc_http_set_rate_limit(c->http, 1000000);
    for (size_t i = 0; i < 3; i++)
        fetch_start(c, t_server_url(s, "/x"), &f[i]);
    while (!all || dc_clock_ns() - all < 200 * DC_NS_PER_MS) {
        assert_int_equal(dc_loop_step(c->loop, 10, &c->err), 0);
        if (all || !all_begun(f))
            continue;
        all = dc_clock_ns();
        for (size_t i = 0; i < 3; i++)
            before[i] = f[i].len;
    }
    /* On a busy machine this runs later, so more data may have arrived. */
    uint64_t looked = (dc_clock_ns() - all) / DC_NS_PER_MS;
    /* Setting the same limit does not reset the budget. */
    dc_http_set_rate_limit(c->http, 1000000);
    for (size_t i = 0; i < 3; i++) {
        least = DC_MIN(least, f[i].len - before[i]);
        most = DC_MAX(most, f[i].len - before[i]);
    }
    assert_true(most > 0 && most < 1000 * looked / 3 + 70000);
    assert_true(most - least <= 70000); /* no request is far ahead of the others */
    for (size_t i = 0; i < 3; i++)
        fetch_wait(c, &f[i]);
    uint64_t took = dc_clock_ns() - begin;
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(f[i].err.kind, DC_OK);
        assert_int_equal(f[i].len, sizeof big);
    }
    assert_true(took > 1100 * DC_NS_PER_MS); /* 1200 less the last pieces */
    t_server_stop(s);
}

TEST_WITH(a_held_request_can_be_cancelled, client_open, client_close)
{
    static char big[100000];
    static const struct t_reply reply = {.body = big, .len = sizeof big};
    struct t_server *s = t_server_start(&reply, 1);
    struct client *c = *state;
    struct fetch f[2];

    dc_http_set_rate_limit(c->http, 1000);
    for (size_t i = 0; i < 2; i++)
        fetch_start(c, t_server_url(s, "/x"), &f[i]);
    while (f[0].len == 0)
        assert_int_equal(dc_loop_step(c->loop, 10, &c->err), 0);
    dc_http_resume(f[0].req); /* resuming does not bypass the limit */
    size_t len = f[0].len;
    for (int i = 0; i < 3; i++)
        assert_int_equal(dc_loop_step(c->loop, 1, &c->err), 0);
    assert_int_equal(f[0].len, len);
    dc_http_cancel(f[0].req);
    dc_http_set_rate_limit(c->http, 0);
    dc_http_resume(f[1].req);
    fetch_start(c, t_server_url(s, "/x"), &f[0]);
    fetch_wait(c, &f[0]);
    assert_int_equal(f[0].len, sizeof big);
    t_server_stop(s);
}

static ssize_t on_send(void *arg, void *to, size_t cap)
{
    struct fetch *f = arg;

    memset(to, 'x', cap);
    f->len += cap;
    return (ssize_t)cap;
}

/* The bound holds however slow the machine is. */
TEST_WITH(an_upload_follows_the_limit, client_open, client_close)
{
    enum { RATE = 2000, SIZE = 200000, BURST = 16384, CHUNK = 256 };
    static const struct t_reply reply = {.hold_after = 1};
    struct t_server *s = t_server_start(&reply, 1);
    struct client *c = *state;
    static uint64_t limit;
    struct fetch f = {0};
    const struct dc_http_events ev = {.send = on_send, .done = on_done, .arg = &f};
    const struct dc_http_spec spec = {
        .url = t_server_url(s, "/x"), .method = "PUT", .send_bytes = SIZE};
    const uint64_t begin_ms = dc_clock_ms();

    limit = RATE;
    dc_http_follow_rate_limit(c->http, &limit);
    assert_int_equal(dc_http_start(c->http, &spec, &ev, &f.req, &c->err), 0);
    while (f.len < 3 * CHUNK) {
        assert_int_equal(dc_loop_step(c->loop, 10, &c->err), 0);
        assert_false(f.done);
        assert_true(f.len <= (dc_clock_ms() - begin_ms + 1) * RATE / 1000 + CHUNK);
    }
    limit = 0;
    while (f.len < 3 * CHUNK + BURST) {
        assert_int_equal(dc_loop_step(c->loop, 10, &c->err), 0);
        assert_false(f.done);
    }
    assert_false(dc_http_is_limited(c->http, UINT64_MAX));
    dc_http_cancel(f.req);
    t_server_stop(s);
}
