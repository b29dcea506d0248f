// SPDX-License-Identifier: Apache-2.0
/*
 * test_kube_pod_exec.c - running commands in containers: parsing the server's frames, however
 * they are fragmented.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "kube/pod_exec.h"
#include "lib/test.h"
#include "unit/kube/kube_fixture.h"

#define UPGRADED                                               \
    .status = 101, .no_length = true, .ignore_range = true,    \
    .headers = "Connection: Upgrade\r\nUpgrade: websocket\r\n" \
               "Sec-WebSocket-Protocol: v5.channel.k8s.io\r\n"
/* A binary frame with its length in octal, its channel and its text. */
#define FRAME(octal_len, channel, text) "\202" octal_len channel text

struct got {
    unsigned n;
    int exit_code;
    char output[4096];
    struct dc_err err;
};

static void on_done(void *arg, int exit_code, const char *output, const struct dc_err *err)
{
    struct got *g = arg;

    g->n++;
    g->exit_code = exit_code;
    (void)snprintf(g->output, sizeof g->output, "%s", output);
    g->err = *err;
}

static const char *const command[] = {"sh", "-c", "a b&c", NULL};
static const struct dc_kube_exec_spec spec = {"n", "p", "db", command, 5000};

static struct got run(const struct t_reply *reply, char request[2048])
{
    struct dc_kube_exec *x;
    struct kube_fixture fx;
    struct dc_err err = {0};
    struct got g = {0};

    kube_begin(&fx, reply, 1);
    assert_int_equal(dc_kube_exec_start(fx.kube, &spec, on_done, &g, &x, &err), 0);
    assert_true(kube_reaches(&fx, &g.n, 1, 60000));
    if (request)
        (void)snprintf(request, 2048, "%s", t_server_request(fx.server, 0));
    kube_end(&fx);
    return g;
}

TEST(a_successful_command_returns_its_output)
{
    static const char frames[] = FRAME("\004", "\001", "one") FRAME("\004", "\002", "two")
        FRAME("\025", "\003", "{\"status\":\"Success\"}");
    char request[2048];

    for (size_t fragment = 0; fragment < 8; fragment += 7) {
        const struct t_reply reply = {UPGRADED, BODY(frames), .fragment = fragment};
        struct got g = run(&reply, request);

        assert_int_equal(g.err.kind, DC_OK);
        assert_int_equal(g.exit_code, 0);
        assert_string_equal(g.output, "onetwo");
    }
    assert_non_null(strstr(request,
                           "GET /api/v1/namespaces/n/pods/p/exec?stdout=true&stderr=true"
                           "&container=db&command=sh&command=-c&command=a%20b%26c "));
    assert_non_null(strstr(request, "Upgrade: websocket\r\n"));
    /* Otherwise the server responds with 406. */
    assert_non_null(strstr(request, "Accept: */*\r\n"));
    assert_non_null(strstr(request, "Sec-WebSocket-Key: "));
}

/* This frame has a two-byte length. */
TEST(a_failed_command_returns_its_exit_code)
{
    static const char frames[] =
        "\202\176\000\206\003"
        "{\"status\":\"Failure\",\"reason\":\"NonZeroExitCode\",\"message\":\"exit "
        "7\",\"details\":"
        "{\"causes\":[{\"reason\":\"ExitCode\",\"message\":\"7\"}]}        }";
    const struct t_reply reply = {UPGRADED, BODY(frames)};
    struct got g = run(&reply, NULL);

    assert_int_equal(sizeof frames - 1, 4 + 0206);
    assert_int_equal(g.err.kind, DC_OK);
    assert_int_equal(g.exit_code, 7);
}

TEST(a_connection_or_protocol_error_is_not_an_exit_code)
{
    static const struct {
        struct t_reply reply;
        enum dc_err_kind kind;
        const char *text;
        int exit_code;
    } rows[] = {
        {{UPGRADED, BODY(FRAME("\004", "\001", "one"))},
         DC_UNAVAILABLE,
         "before the command finished",
         DC_KUBE_EXEC_MAY_RUN},
        {{UPGRADED, BODY(FRAME("\004", "\001", "one") "\210\000")},
         DC_UNAVAILABLE,
         "before the",
         DC_KUBE_EXEC_MAY_RUN},
        {{UPGRADED, BODY("\202\177\001\001\001\001\001\001\001\001x")},
         DC_CORRUPT,
         "message is larger than",
         DC_KUBE_EXEC_MAY_RUN},
        {{UPGRADED, BODY(FRAME("\037", "\003", "{\"status\":\"Failure\",\"message\":\"\"}"))},
         DC_UNAVAILABLE,
         "cannot be run",
         DC_KUBE_EXEC_CANNOT_RUN},
        {{.status = 403, BODY("{\"kind\":\"Status\",\"message\":\"cannot get pods/exec\"}")},
         DC_DENIED,
         "cannot get pods/exec",
         0},
        {{.status = 404, BODY("unknown pod")},
         DC_UNAVAILABLE,
         "unknown pod",
         DC_KUBE_EXEC_CANNOT_RUN},
        {{.status = 404, BODY("{\"kind\":\"Status\",\"message\":\"no pod\"}")},
         DC_NOT_FOUND,
         "",
         0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct got g = run(&rows[i].reply, NULL);

        assert_int_equal(g.err.kind, rows[i].kind);
        assert_int_equal(g.exit_code, rows[i].exit_code);
        assert_non_null(strstr(g.err.msg, rows[i].text));
    }
}

/* Long output is truncated, and does not delay the result. */
TEST(only_the_beginning_of_the_output_is_kept)
{
    static char frames[64 * 120 + 64];
    size_t n = 0;

    for (int i = 0; i < 60; i++) {
        frames[n++] = '\202';
        frames[n++] = 101;
        frames[n++] = 1;
        memset(frames + n, 'x', 100);
        n += 100;
    }
    n += (size_t)snprintf(frames + n, sizeof frames - n, "%s",
                          FRAME("\025", "\003", "{\"status\":\"Success\"}"));
    const struct t_reply reply = {UPGRADED, .body = frames, .len = n};
    struct got g = run(&reply, NULL);

    assert_int_equal(g.err.kind, DC_OK);
    assert_in_range(strlen(g.output), 1000, 2048);
}

TEST(a_cancelled_command_gets_no_callback)
{
    static const struct t_reply reply = {UPGRADED, BODY("x"), .stall = true};
    struct dc_kube_exec *x;
    struct kube_fixture fx;
    struct dc_err err = {0};
    struct got g = {0};

    kube_begin(&fx, &reply, 1);
    assert_int_equal(dc_kube_exec_start(fx.kube, &spec, on_done, &g, &x, &err), 0);
    assert_false(kube_reaches(&fx, &g.n, 1, 20));
    dc_kube_exec_cancel(x);
    assert_int_equal(g.n, 0);
    kube_end(&fx);
}
