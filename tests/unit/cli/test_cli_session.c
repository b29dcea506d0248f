// SPDX-License-Identifier: Apache-2.0
/* test_cli_session.c - API requests against a scripted server, and exit codes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "cli/common/cluster_session.h"
#include "cli/common/preflight.h"
#include "cli/common/wait.h"
#include "lib/http_server.h"
#include "lib/test.h"

#define BODY(text) .body = (text), .len = sizeof(text) - 1

static char path[] = "/tmp/dc-ctl-XXXXXX";
static struct cli_settings settings = {.kubeconfig = path, .command = "decant test"};

static struct t_server *open_session(struct cli_session *s, const struct t_reply *script,
                                     size_t n)
{
    struct t_server *server = t_server_start(script, n);
    struct dc_err err = {0};
    FILE *f = fopen(path, "w");

    assert_true(f && fprintf(f,
                             "current-context: c\n"
                             "contexts: [{name: c, context: {cluster: c, namespace: here}}]\n"
                             "clusters: [{name: c, cluster: {server: '%s'}}]\n",
                             t_server_url(server, "")) > 0);
    (void)fclose(f);
    *s = (struct cli_session){0};
    assert_int_equal(cli_session_open(s, &settings, &err), 0);
    assert_string_equal(s->config.ns, "here");
    return server;
}

static void close_session(struct cli_session *s, struct t_server *server)
{
    cli_session_close(s);
    t_server_stop(server);
}

static const struct dc_kube_request get = {.verb = DC_KUBE_GET,
                                           .ref = {DC_KUBE_NAMESPACE, NULL, "x", NULL}};

TEST(an_invalid_request_does_not_affect_concurrent_ones)
{
    static const struct t_reply script[] = {{BODY("{\"kind\":\"Namespace\"}")}};
    struct cli_api_call q[3] = {{.request = get}, {.request = get}, {.request = get}};
    struct cli_session s;

    q[1].request.ref.name = "../x"; /* This name is rejected before it is sent. */
    struct t_server *server = open_session(&s, script, DC_LEN(script));
    cli_send_requests(&s, q, DC_LEN(q));
    assert_int_equal(q[0].answer, DC_KUBE_DONE);
    assert_string_equal(dc_json_str(q[2].body, "kind"), "Namespace");
    assert_int_equal(q[1].answer, DC_KUBE_UNKNOWN);
    assert_int_equal(q[1].err.kind, DC_BAD_INPUT);
    assert_null(q[1].body);
    for (size_t i = 0; i < DC_LEN(q); i++)
        cli_api_call_done(&q[i]);
    close_session(&s, server);
}

TEST(a_list_continues_after_an_expired_token)
{
    static const struct t_reply script[] = {
        {BODY("{\"metadata\":{\"continue\":\"more\"},\"items\":[{\"n\":1},{\"n\":2}]}")},
        {.status = 410, BODY("{\"kind\":\"Status\",\"metadata\":{\"continue\":\"rest\"}}")},
        {BODY("{\"metadata\":{},\"items\":[{\"n\":3}]}")},
        {.status = 403, BODY("{\"kind\":\"Status\",\"message\":\"you may not\"}")}};
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_NODE};
    dc_autojson json_t *all = NULL;
    struct dc_err err = {0};
    struct cli_session s;

    struct t_server *server = open_session(&s, script, DC_LEN(script));
    assert_int_equal(cli_list(&s, &list, &all, &err), DC_KUBE_DONE);
    assert_int_equal(json_array_size(all), 3);
    assert_non_null(strstr(t_server_request(server, 1), "continue=more"));
    assert_non_null(strstr(t_server_request(server, 2), "continue=rest"));
    json_t *none = NULL;
    assert_int_equal(cli_list(&s, &list, &none, &err), DC_KUBE_DENIED);
    assert_null(none);
    assert_non_null(strstr(err.msg, "you may not"));
    assert_int_equal(cli_exit_code_for_error(&err), COPY_EXIT_CLUSTER);
    close_session(&s, server);
}

/* The server never responds, so only the interruption can end the request. */
TEST(an_interruption_cancels_a_pending_request)
{
    static const struct t_reply script[] = {{BODY("{}"), .stall = true}};
    struct cli_api_call q = {.request = get};
    struct cli_session s;

    struct t_server *server = open_session(&s, script, DC_LEN(script));
    uint64_t begun = dc_clock_ns();
    s.interrupted = true;
    cli_send_requests(&s, &q, 1);
    assert_true(dc_clock_ns() - begun < 10 * DC_NS_PER_S);
    assert_int_equal(q.answer, DC_KUBE_UNKNOWN);
    assert_int_equal(cli_exit_code_for_error(&q.err), COPY_EXIT_INTERRUPTED);
    close_session(&s, server);
}

#define POLICY_REPLY(word)                                                         \
    {                                                                              \
        .status = 422,                                                             \
        BODY("{\"kind\":\"Status\",\"message\":\"denied request: permission=" word \
             " controller-namespace=storage\"}")                                   \
    }

TEST(role_is_checked_without_access_reviews)
{
    static const struct t_reply script[] = {
        POLICY_REPLY("granted"),
        POLICY_REPLY("missing"),
        POLICY_REPLY("granted"),
        POLICY_REPLY("missing"),
        POLICY_REPLY("missing"),
        {.status = 403, BODY("{\"kind\":\"Status\",\"message\":\"you may not\"}")}};
    static const enum cli_grant expected[] = {CLI_GRANT_PRESENT, CLI_GRANT_MISSING,
                                              CLI_GRANT_UNKNOWN, CLI_GRANT_UNKNOWN};
    char command[CLI_GRANT_COMMAND_SIZE] = "";
    struct cli_session s;

    struct t_server *server = open_session(&s, script, DC_LEN(script));
    for (size_t i = 0; i < DC_LEN(expected); i++)
        assert_int_equal(cli_check_role(&s, "r", "create", DC_KUBE_CLONE, command),
                         expected[i]);
    assert_non_null(strstr(t_server_request(server, 0), "dryRun=All"));
    assert_non_null(strstr(command, "--serviceaccount=storage:decant-controller"));
    close_session(&s, server);
}

TEST(transfer_has_bar_rate_and_eta)
{
    dc_autobuf struct dc_buf line = DC_BUF(4096);
    struct cli_session s = {.settings = &settings};

    copy_rate_add(&s.transfer_rate, dc_clock_ns() - DC_NS_PER_S, &(struct dc_fill_progress){0});
    cli_describe_transfer(&s, DC_GIB, 4 * DC_GIB, &line);
    assert_non_null(strstr(line.data, " 25% ["));
    assert_non_null(strstr(line.data, "iB/s  ETA "));
    dc_buf_reset(&line);
    cli_describe_transfer(&s, DC_MIB, 4 * DC_GIB, &line); /* It has started over. */
    assert_null(strstr(line.data, "iB/s"));
}

TEST(policy_rejection_has_no_preamble)
{
    static const struct t_reply script[] = {
        {.status = 422,
         BODY("{\"kind\":\"Status\",\"message\":\"x is forbidden: ValidatingAdmissionPolicy "
              "'decant-a' with binding 'decant-a' denied request: use another class\"}")}};
    struct cli_api_call q = {.request = get};
    struct cli_session s;

    struct t_server *server = open_session(&s, script, DC_LEN(script));
    cli_send_requests(&s, &q, 1);
    assert_string_equal(q.err.msg, "use another class");
    cli_api_call_done(&q);
    close_session(&s, server);
}

TEST(each_kind_of_error_has_its_exit_code)
{
    static const struct {
        enum dc_err_kind kind;
        enum copy_exit code;
    } cases[] = {{DC_OK, COPY_EXIT_OK},
                 {DC_CANCELLED, COPY_EXIT_INTERRUPTED},
                 {DC_NOT_FOUND, COPY_EXIT_CLUSTER},
                 {DC_UNAVAILABLE, COPY_EXIT_CLUSTER},
                 {DC_BAD_INPUT, COPY_EXIT_CLUSTER},
                 {DC_NO_MEMORY, COPY_EXIT_INTERNAL}};

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        const struct dc_err err = {.kind = cases[i].kind};

        assert_int_equal(cli_exit_code_for_error(&err), cases[i].code);
    }
}

static int make_path(void **state)
{
    (void)state;
    copy_block_signals();
    int fd = mkstemp(path);
    return fd >= 0 ? close(fd) : -1;
}

static int drop_path(void **state)
{
    (void)state;
    return unlink(path);
}

int main(void)
{
    return t_run_tests(make_path, drop_path);
}
