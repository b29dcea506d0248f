// SPDX-License-Identifier: Apache-2.0
/* test_http_server.c - the HTTP server: responses, refusals and timeouts. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "web/http_server.h"

/* Advances the server's clock, so that tests need not wait 10 s. */
uint64_t __real_dc_clock_ns(void);
uint64_t __wrap_dc_clock_ns(void);
static _Atomic uint64_t ahead_ns;

uint64_t __wrap_dc_clock_ns(void)
{
    return __real_dc_clock_ns() + ahead_ns;
}

int __real_socket(int family, int type, int protocol);
int __wrap_socket(int family, int type, int protocol);
static bool lacks_ipv6;

int __wrap_socket(int family, int type, int protocol)
{
    if (family != AF_INET6 || !lacks_ipv6)
        return __real_socket(family, type, protocol);
    errno = EAFNOSUPPORT;
    return -1;
}

static int say_hello(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    (void)err;
    dc_buf_adds(ret, arg);
    return 200;
}

static int say_not_ready(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    (void)arg, (void)err;
    dc_buf_adds(ret, "still starting\n");
    return 503;
}

static int break_down(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    (void)arg;
    dc_buf_adds(ret, "half an answer");
    return dc_fail(err, DC_INTERNAL, 0, "it is broken");
}

static int say_too_much(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    static char much[DC_WEB_BODY_MAX];

    (void)arg, (void)err;
    dc_buf_add(ret, much, sizeof much);
    dc_buf_adds(ret, "x");
    return 200;
}

static int say_nothing(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    (void)arg, (void)ret, (void)err;
    return 204;
}

static struct {
    _Atomic bool in, go;
} slow;

static int say_late(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    slow.in = true;
    while (!slow.go)
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    return say_hello(arg, ret, err);
}

static char hello[] = "hello\n";
static const struct dc_web_route routes[] = {
    {"/hello", "a greeting", "text/x-hello", say_hello, hello, false},
    {"/readyz", "not now", NULL, say_not_ready, NULL, false},
    {"/broken", "never", NULL, break_down, NULL, false},
    {"/much", "too much", NULL, say_too_much, NULL, false},
    {"/late", "a greeting in a while", NULL, say_late, hello, true},
    {"/nothing", "nothing", NULL, say_nothing, NULL, false},
    {0},
};

static struct dc_web *serve(const char *endpoint)
{
    struct dc_web *web = NULL;
    struct dc_err err = {0};

    if (dc_web_start(endpoint, routes, &web, &err) != 0)
        fail_msg("%s", err.msg);
    return web;
}

static int visit(const struct dc_web *web)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)dc_web_port(web)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    return fd;
}

static void say(int fd, const char *text)
{
    (void)!send(fd, text, strlen(text), MSG_NOSIGNAL); /* it may be closed already */
}

/* Reads until the server closes the connection, which must happen within 5 s. */
static size_t hear(int fd, char *ret, size_t size)
{
    size_t len = 0;
    ssize_t n = 1;

    while (n > 0 && len < size - 1) {
        struct pollfd p = {.fd = fd, .events = POLLIN};

        assert_int_equal(poll(&p, 1, 5000), 1);
        n = recv(fd, ret + len, size - 1 - len, 0);
        len += n > 0 ? (size_t)n : 0;
    }
    ret[len] = '\0';
    close(fd);
    return len;
}

static const char *ask(const struct dc_web *web, const char *request, char *ret, size_t size)
{
    int fd = visit(web);

    say(fd, request);
    (void)hear(fd, ret, size);
    return ret;
}

/*
 * Advances the clock until fd is closed. It may take several rounds, if the server has not
 * accepted it yet.
 */
static void pass_deadline(const struct dc_web *web, int fd)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    char got[1024];

    for (int i = 0; i < 50; i++) {
        ahead_ns += 11 * DC_NS_PER_S;
        ask(web, "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n", got, sizeof got); /* wakes it */
        if (poll(&p, 1, 20) == 1)
            return;
    }
    fail_msg("a connection is kept for ever");
}

TEST(requests_get_the_expected_responses)
{
    static const struct {
        const char *request, *status, *has, *end;
    } cases[] = {
        {"GET /hello HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 200 ",
         "\r\nContent-Type: text/x-hello\r\n", "\r\n\r\nhello\n"},
        {"GET /hello?x=y&z HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 200 ", "",
         "\r\n\r\nhello\n"},
        {"GET /hello HTTP/1.0\r\n\r\n", "HTTP/1.", " 200 ", "\r\n\r\nhello\n"},
        {"HEAD /hello HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 200 ",
         "\r\nContent-Length: 6\r\n", "\r\n\r\n"},
        {"GET /hello HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 200 ", "\r\nConnection: close\r\n",
         "hello\n"},
        {"GET /readyz HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 503 ",
         "\r\nContent-Type: text/plain; charset=utf-8\r\n", "\r\n\r\nstill starting\n"},
        {"GET /broken HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 500 ", "",
         "\r\n\r\nit is broken\n"},
        {"GET /much HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 500 ",
         "/much: out of memory, or larger than", " bytes\n"},
        {"GET /nothing HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 204 ", "", "\r\n\r\n"},
        {"GET / HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 404 ", "\n/hello       a greeting\n",
         "nothing\n"},
        {"GET /hello/ HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 404 ", "", "nothing\n"},
        {"GET /../hello HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 404 ", "", "nothing\n"},
        {"DELETE /hello HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 405 ",
         "\r\nAllow: GET, HEAD\r\n", "only GET and HEAD.\n"},
        {"POST /hello HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nabcde", "HTTP/1.1 405 ",
         "\r\nAllow: GET, HEAD\r\n", "only GET and HEAD.\n"},
        {"PUT /hello HTTP/1.1\r\nHost: x\r\nContent-Length: 999999999999\r\n\r\n",
         "HTTP/1.1 405 ", "\r\nAllow: GET, HEAD\r\n", "only GET and HEAD.\n"},
        {"get /hello HTTP/1.1\r\nHost: x\r\n\r\n", "HTTP/1.1 405 ", "", "only GET and HEAD.\n"},
        /* One answer a connection, whatever else comes. */
        {"GET /hello HTTP/1.1\r\nHost: x\r\n\r\nGET /readyz HTTP/1.1\r\nHost: x\r\n\r\n",
         "HTTP/1.1 200 ", "", "\r\n\r\nhello\n"},
    };
    struct dc_web *web = serve("127.0.0.1:0");

    assert_true(dc_web_port(web) > 0);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        char got[8192];

        ask(web, cases[i].request, got, sizeof got);
        size_t len = strlen(got), end = strlen(cases[i].end);
        if (strncmp(got, cases[i].status, strlen(cases[i].status)) != 0 ||
            !strstr(got, cases[i].has) || len < end ||
            strcmp(got + len - end, cases[i].end) != 0)
            fail_msg("%s\nis answered\n%s", cases[i].request, got);
    }
    dc_web_stop(web);
}

TEST(malformed_requests_get_an_error_or_are_closed)
{
    static char huge[200000];
    static const char *const cases[] = {
        "",
        "\r\n\r\n\r\n\r\n",
        "GET\r\n\r\n",
        "\x16\x03\x01\x02",
        "GET /hello HTTP/9.9\r\n\r\n",
        "GET /hel",
        huge,
    };
    struct dc_web *web = serve("127.0.0.1:0");
    char got[8192];

    memset(huge, 'x', sizeof huge - 1);
    memcpy(huge, "GET /hello HTTP/1.1\r\nHost: ", 27);
    /* Repeated, to show that no connection slot leaks. */
    for (size_t i = 0; i < 6 * DC_LEN(cases); i++) {
        int fd = visit(web);

        say(fd, cases[i % DC_LEN(cases)]);
        shutdown(fd, SHUT_WR);
        pass_deadline(web, fd);
        (void)hear(fd, got, sizeof got);
        assert_null(strstr(got, " 200 "));
        ask(web, "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n", got, sizeof got);
        assert_non_null(strstr(got, "hello\n"));
    }
    dc_web_stop(web);
}

/* The ninth connection from one address is closed, without blocking the server. */
TEST(connections_per_address_are_limited)
{
    struct dc_web *web = serve("127.0.0.1:0");
    char got[1024];
    int fd[8];

    for (size_t i = 0; i < DC_LEN(fd); i++) {
        fd[i] = visit(web);
        say(fd[i], "GET /he");
    }
    assert_int_equal(hear(visit(web), got, sizeof got), 0);
    say(fd[0], "llo HTTP/1.1\r\nHost: x\r\n\r\n");
    (void)hear(fd[0], got, sizeof got);
    assert_non_null(strstr(got, "hello\n"));
    assert_non_null(
        strstr(ask(web, "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n", got, sizeof got), "hello\n"));
    dc_web_stop(web); /* with seven that have not asked yet */
    for (size_t i = 1; i < DC_LEN(fd); i++)
        (void)hear(fd[i], got, sizeof got);
}

TEST(trickling_request_is_closed_at_its_deadline)
{
    struct dc_web *web = serve("127.0.0.1:0");
    int fd = visit(web);
    char got[1024];

    say(fd, "GET /hello HT");
    nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
    say(fd, "T"); /* a further byte does not extend the deadline */
    pass_deadline(web, fd);
    assert_int_equal(hear(fd, got, sizeof got), 0);
    dc_web_stop(web);
}

TEST(invalid_endpoints_are_refused)
{
    static const struct {
        const char *endpoint;
        enum dc_err_kind kind;
        const char *text;
    } cases[] = {
        {"", DC_BAD_INPUT, "the port is not between"},
        {"9808", DC_BAD_INPUT, "the port is not between"},
        {"127.0.0.1:", DC_BAD_INPUT, "the port is not between"},
        {"127.0.0.1:65536", DC_BAD_INPUT, "the port is not between"},
        {"127.0.0.1:-1", DC_BAD_INPUT, "the port is not between"},
        {":9808", DC_BAD_INPUT, "the address is missing"},
        {"localhost:9808", DC_BAD_INPUT, "numeric address, such as 127.0.0.1:9808"},
        {"::1:9808", DC_BAD_INPUT, "the address is missing"},
        {"[]:9808", DC_BAD_INPUT, "the address is missing"},
        {"[127.0.0.1]:9808", DC_BAD_INPUT, "the address is missing"},
        {"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa:1", DC_BAD_INPUT,
         "the address is missing"},
        {"192.0.2.1:0", DC_BAD_INPUT, "choose an address of this machine"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_web *web = NULL;
        struct dc_err err = {0};

        assert_int_equal(dc_web_start(cases[i].endpoint, routes, &web, &err), -1);
        assert_int_equal(err.kind, cases[i].kind);
        if (!strstr(err.msg, cases[i].text))
            fail_msg("%s", err.msg);
        assert_null(web);
    }
    dc_web_stop(NULL);
}

TEST(port_in_use_is_busy)
{
    struct dc_web *web = serve("127.0.0.1:0"), *other = NULL;
    struct dc_err err = {0};
    char endpoint[32];

    snprintf(endpoint, sizeof endpoint, "127.0.0.1:%d", dc_web_port(web));
    assert_int_equal(dc_web_start(endpoint, routes, &other, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    assert_non_null(strstr(err.msg, "choose another port"));
    dc_web_stop(web);
    dc_web_stop(serve(endpoint)); /* and is free again at once */
}

TEST(ipv6_wildcard_also_accepts_ipv4)
{
    int probe = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char got[1024];

    if (probe < 0)
        skip_as_not_applicable("there is no IPv6 loopback address");
    close(probe);
    struct dc_web *web = serve("[::]:0");
    ask(web, "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n", got, sizeof got); /* over IPv4 */
    assert_non_null(strstr(got, "hello\n"));
    dc_web_stop(web);
}

TEST(slow_handler_blocks_neither_others_nor_the_stop)
{
    static const char request[] = "GET /late HTTP/1.1\r\nHost: x\r\n\r\n";
    struct dc_web *web = serve("127.0.0.1:0");
    char got[1024];

    for (int round = 0; round < 2; round++) {
        slow.in = slow.go = false;
        int first = visit(web), second = visit(web);
        say(first, request);
        while (!slow.in)
            nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
        say(second, request);
        ask(web, "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n", got, sizeof got);
        assert_non_null(strstr(got, "hello\n"));
        slow.go = true;
        if (round == 1)
            dc_web_stop(web); /* whether they are answered or not */
        (void)hear(first, got, sizeof got);
        assert_true(round == 1 || strstr(got, "\r\n\r\nhello\n"));
        (void)hear(second, got, sizeof got);
        assert_true(round == 1 || strstr(got, "\r\n\r\nhello\n"));
    }
}

TEST(ipv6_wildcard_falls_back_to_ipv4)
{
    char got[1024];

    lacks_ipv6 = true;
    struct dc_web *web = serve("[::]:0");
    lacks_ipv6 = false;
    ask(web, "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n", got, sizeof got);
    assert_non_null(strstr(got, "hello\n"));
    dc_web_stop(web);
}
