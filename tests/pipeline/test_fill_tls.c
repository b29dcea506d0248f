// SPDX-License-Identifier: Apache-2.0
/* pipeline/test_fill_tls.c - HTTPS: trusted CAs, protocol versions, and redirects to HTTP. */
#include "pipeline/fixture.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/err.h"
#include "base/time/clock.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "net/http.h"

extern char **environ;

enum { BYTES = 300001 };

struct tls {
    char dir[64], image_path[96], moved_path[96], cert[96], key[96], target[96], url[64];
    char *image, pem[8192];
    pid_t pid;
};

/* Starts a program. If ret_out is not NULL, it receives a pipe from the standard output. */
static pid_t run(const char *dir, char *const argv[], int *ret_out)
{
    posix_spawn_file_actions_t actions;
    int out[2];
    pid_t pid;

    assert_int_equal(pipe2(out, O_CLOEXEC), 0);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addchdir_np(&actions, dir);
    posix_spawn_file_actions_adddup2(&actions, out[1], 1);
    posix_spawn_file_actions_addopen(&actions, 2, "/dev/null", O_WRONLY, 0);
    assert_int_equal(posix_spawnp(&pid, argv[0], &actions, NULL, argv, environ), 0);
    posix_spawn_file_actions_destroy(&actions);
    close(out[1]);
    if (ret_out)
        *ret_out = out[0];
    else
        close(out[0]);
    return pid;
}

/* Saves a complete HTTP response to a file. */
static void save(const char *path, const char *head, const void *body, size_t len)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    assert_int_equal(write(fd, head, strlen(head)), strlen(head));
    assert_int_equal(write(fd, body, len), len);
    close(fd);
}

/* Parses the server's first line, "ACCEPT 127.0.0.1:PORT". */
static unsigned port_of(int out)
{
    char said[256] = "";
    size_t len = 0;
    unsigned long port = 0;

    while (port == 0 && len < sizeof said - 1) {
        ssize_t n = read(out, said + len, 1);

        if (n <= 0)
            break;
        len += (size_t)n;
        char *colon = said[len - 1] == '\n' ? strrchr(said, ':') : NULL;
        if (colon)
            port = strtoul(colon + 1, NULL, 10);
    }
    close(out);
    return (unsigned)port;
}

static void tls_serve(struct tls *t, const char *protocol)
{
    char alpn[32];
    char *serve[] = {"openssl", "s_server", "-accept", "127.0.0.1:0", "-HTTP", "-cert",
                     t->cert,   "-key",     t->key,    "-alpn",       alpn,    NULL};
    int out = -1;

    snprintf(alpn, sizeof alpn, "%s", protocol);
    t->pid = run(t->dir, serve, &out);
    unsigned port = port_of(out);
    assert_true(port > 0);
    snprintf(t->url, sizeof t->url, "https://127.0.0.1:%u/disk.img", port);
}

static void tls_stop(const struct tls *t)
{
    kill(t->pid, SIGKILL);
    waitpid(t->pid, NULL, 0);
}

static int tls_open(void **state)
{
    struct tls *t = calloc(1, sizeof *t);
    int status = 0;

    snprintf(t->dir, sizeof t->dir, "/var/tmp/decant-tls-XXXXXX");
    assert_non_null(mkdtemp(t->dir));
    snprintf(t->cert, sizeof t->cert, "%s/cert.pem", t->dir);
    snprintf(t->key, sizeof t->key, "%s/key.pem", t->dir);
    snprintf(t->image_path, sizeof t->image_path, "%s/disk.img", t->dir);
    snprintf(t->target, sizeof t->target, "%s/target", t->dir);
    t->image = t_image_new(BYTES, false);
    save(t->image_path, "HTTP/1.0 200 OK\r\nContent-Length: 300001\r\n\r\n", t->image, BYTES);
    snprintf(t->moved_path, sizeof t->moved_path, "%s/moved", t->dir);
    save(t->moved_path, "HTTP/1.0 302 Found\r\nLocation: http://127.0.0.1:1/x\r\n\r\n", "", 0);

    char *make[] = {"openssl",
                    "req",
                    "-x509",
                    "-newkey",
                    "ec",
                    "-pkeyopt",
                    "ec_paramgen_curve:P-256",
                    "-nodes",
                    "-subj",
                    "/CN=test",
                    "-addext",
                    "subjectAltName=IP:127.0.0.1",
                    "-keyout",
                    t->key,
                    "-out",
                    t->cert,
                    NULL};
    waitpid(run(t->dir, make, NULL), &status, 0);
    assert_int_equal(status, 0);
    int fd = open(t->cert, O_RDONLY | O_CLOEXEC);
    assert_true(read(fd, t->pem, sizeof t->pem - 1) > 0);
    close(fd);

    tls_serve(t, "http/1.1");
    *state = t;
    return 0;
}

static int tls_close(void **state)
{
    struct tls *t = *state;

    tls_stop(t);
    unlink(t->cert);
    unlink(t->key);
    unlink(t->image_path);
    unlink(t->moved_path);
    unlink(t->target);
    rmdir(t->dir);
    free(t->image);
    free(t);
    return 0;
}

static struct dc_fill_spec spec_of(const struct tls *t, const char *ca)
{
    return (struct dc_fill_spec){
        .source = {.kind = DC_SOURCE_HTTP, .url = t->url, .ca_pem = ca},
        .target = DC_TARGET_FILE,
        .target_path = t->target};
}

TEST_WITH(a_given_ca_is_trusted, tls_open, tls_close)
{
    const struct tls *t = *state;
    const struct dc_fill_spec spec = spec_of(t, t->pem);
    struct t_fill f;

    t_fill_run(&f, &spec, DC_OK);
    assert_true(t_same(t->target, t->image, BYTES, BYTES));
}

TEST_WITH(an_unknown_ca_is_refused, tls_open, tls_close)
{
    const struct tls *t = *state;
    const struct dc_fill_spec spec = spec_of(t, NULL);
    struct t_fill f;

    t_fill_run(&f, &spec, DC_DENIED);
    assert_non_null(strstr(f.err.msg, "its CA is unknown"));
    assert_int_equal(dc_err_problem(&f.err), DC_PROBLEM_UNTRUSTED_CA);
    assert_int_equal(f.progress.retries, 0);
    assert_int_equal(access(t->target, F_OK), -1);
}

static void note_end(void *arg, int status, const struct dc_err *err)
{
    *(int *)arg = err->kind == DC_OK ? status : -(int)err->kind;
}

/* Requests reuse the CA store of an earlier request only if they specify the same CAs. */
TEST_WITH(trust_is_not_lent, tls_open, tls_close)
{
    const struct tls *t = *state;
    const struct dc_source_spec spec = spec_of(t, NULL).source;

    for (unsigned first = 0; first < 2; first++) {
        struct dc_err err = {0};
        struct dc_loop *loop;
        struct dc_http *http;

        assert_int_equal(dc_loop_new(&loop, &err), 0);
        assert_int_equal(dc_http_new(loop, &http, &err), 0);
        assert_int_equal(dc_http_apply_network_settings(http, &spec, &err), 0);
        for (unsigned i = first; i < first + 3; i++) {
            const struct dc_http_spec ask = {.url = t->url, .ca_pem = i % 2 ? t->pem : NULL};
            int end = 0;
            const struct dc_http_events events = {.done = note_end, .arg = &end};
            struct dc_http_req *req;

            assert_int_equal(dc_http_start(http, &ask, &events, &req, &err), 0);
            while (end == 0)
                assert_int_equal(dc_loop_step(loop, 1000, &err), 0);
            assert_int_equal(end, ask.ca_pem ? 200 : -DC_DENIED);
        }
        dc_http_free(http);
        dc_loop_free(loop);
    }
}

/* An attacker on the network could otherwise replace the image. */
TEST_WITH(http_does_not_follow_https, tls_open, tls_close)
{
    struct tls *t = *state;
    struct dc_fill_spec spec = spec_of(t, t->pem);
    struct t_fill f;

    memcpy(strstr(t->url, "disk.img"), "moved", sizeof "moved");
    t_fill_run(&f, &spec, DC_DENIED);
    assert_non_null(strstr(f.err.msg, "https to http"));
}

TEST_WITH(a_ca_that_is_none_is_refused, tls_open, tls_close)
{
    const struct tls *t = *state;
    const struct dc_fill_spec spec = spec_of(t, "not PEM");
    struct t_fill f;

    t_fill_run(&f, &spec, DC_BAD_INPUT);
}

TEST_WITH(the_server_need_not_be_verified, tls_open, tls_close)
{
    const struct tls *t = *state;
    struct dc_fill_spec spec = spec_of(t, NULL);
    struct t_fill f;

    spec.source.insecure = true;
    t_fill_run(&f, &spec, DC_OK);
    assert_true(t_same(t->target, t->image, BYTES, BYTES));
}

/* A port that is free now. */
static unsigned free_port(void)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof a;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&a, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &len), 0);
    close(fd);
    return ntohs(a.sin_port);
}

static bool listens(unsigned port)
{
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_port = htons((uint16_t)port),
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int rc = connect(fd, (struct sockaddr *)&a, sizeof a);

    close(fd);
    return rc == 0;
}

/* The server of nghttp2, which speaks h2 and nothing else. */
static void http2_serve(struct tls *t)
{
    const struct timespec pause = {.tv_nsec = 10 * 1000 * 1000};
    unsigned port = free_port();
    char number[16];
    char *serve[] = {"nghttpd", "--address=127.0.0.1", "-d", t->dir, number, t->key, t->cert,
                     NULL};

    save(t->moved_path, "", t->image, BYTES);
    snprintf(number, sizeof number, "%u", port);
    t->pid = run(t->dir, serve, NULL);
    for (int i = 0; i < 6000 && !listens(port); i++)
        nanosleep(&pause, NULL);
    snprintf(t->url, sizeof t->url, "https://127.0.0.1:%u/moved", port);
}

TEST_WITH(a_server_may_speak_http2_alone, tls_open, tls_close)
{
    struct tls *t = *state;
    const struct dc_fill_spec spec = spec_of(t, t->pem);
    struct t_fill f;

    if (!t_has_program("nghttpd"))
        skip_without("nghttpd");
    tls_stop(t);
    unlink(t->moved_path);
    http2_serve(t);
    t_fill_run(&f, &spec, DC_OK);
    assert_int_equal(f.progress.retries, 0);
    assert_true(t_same(t->target, t->image, BYTES, BYTES));
}

struct receiver {
    bool is_full, has_ended;
    unsigned refusals;
    size_t bytes;
};

static enum dc_http_take receive_body(void *arg, const void *data, size_t len)
{
    struct receiver *r = arg;

    (void)data;
    r->refusals += r->is_full;
    r->bytes += r->is_full ? 0 : len;
    return r->is_full ? DC_HTTP_FULL : DC_HTTP_TAKEN;
}

static void end_body(void *arg, int status, const struct dc_err *err)
{
    assert_string_equal(err->msg, "");
    assert_int_equal(status, 200);
    ((struct receiver *)arg)->has_ended = true;
}

TEST_WITH(a_paused_http2_response_leaves_the_loop_idle, tls_open, tls_close)
{
    enum { SMALL_BYTES = 1000 };
    struct tls *t = *state;
    struct receiver r = {.is_full = true};
    const struct dc_http_spec ask = {.url = t->url, .ca_pem = t->pem};
    const struct dc_http_events events = {.body = receive_body, .done = end_body, .arg = &r};
    struct dc_err err = {0};
    struct dc_loop *loop;
    struct dc_http *http;
    struct dc_http_req *req;

    if (!t_has_program("nghttpd"))
        skip_without("nghttpd");
    tls_stop(t);
    http2_serve(t);
    assert_int_equal(truncate(t->moved_path, SMALL_BYTES), 0);
    assert_int_equal(dc_loop_new(&loop, &err), 0);
    assert_int_equal(dc_http_new(loop, &http, &err), 0);
    assert_int_equal(dc_http_start(http, &ask, &events, &req, &err), 0);
    for (unsigned resumes = 0; resumes < 3; resumes++) {
        unsigned turns = 0;

        while (r.refusals == resumes)
            assert_int_equal(dc_loop_step(loop, 1000, &err), 0);
        for (const uint64_t end_ms = dc_clock_ms() + 300; dc_clock_ms() < end_ms; turns++)
            assert_int_equal(dc_loop_step(loop, 100, &err), 0);
        assert_in_range(turns, 0, 30);
        dc_http_resume(req);
    }
    r.is_full = false;
    while (!r.has_ended)
        assert_int_equal(dc_loop_step(loop, 1000, &err), 0);
    assert_int_equal(r.bytes, SMALL_BYTES);
    dc_http_free(http);
    dc_loop_free(loop);
}

TEST_WITH(a_server_of_other_protocols_is_named, tls_open, tls_close)
{
    struct tls *t = *state;
    const struct dc_fill_spec spec = spec_of(t, t->pem);
    struct t_fill f;

    tls_stop(t);
    tls_serve(t, "acme-tls/1");
    t_fill_run(&f, &spec, DC_UNSUPPORTED);
    assert_non_null(strstr(f.err.msg, "configure it to offer http/1.1 or h2"));
    assert_int_equal(f.progress.retries, 0);
}
